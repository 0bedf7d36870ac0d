namespace Quorate.Checks;

/// <summary>A check or measurement. Its constructor reads the options and starts nothing.</summary>
internal interface ICheck
{
    /// <summary>Returns why the check cannot run on this machine, or null if it can.</summary>
    Task<string?> FindSkipReasonAsync() => Task.FromResult<string?>(null);

    /// <summary>Runs the check, and returns whether it passed. An exception counts as a failure.</summary>
    Task<bool> RunAsync();
}
