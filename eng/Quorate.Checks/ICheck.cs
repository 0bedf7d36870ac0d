namespace Quorate.Checks;

/// <summary>A check or measurement. Its constructor reads the options and starts nothing.</summary>
internal interface ICheck
{
    /// <summary>Returns why it cannot run on this machine, or null if it can.</summary>
    Task<string?> FindSkipReasonAsync() => Task.FromResult<string?>(null);

    /// <summary>Returns whether it passed. An exception is a failure too.</summary>
    Task<bool> RunAsync();
}
