namespace Quorate.Checks;

/// <summary>A check or measurement. Its constructor reads the options and starts nothing.</summary>
internal interface ICheck
{
    /// <summary>Returns why the check cannot run on this machine, or null if it can.</summary>
    Task<string?> FindSkipReasonAsync() => Task.FromResult<string?>(null);

    /// <summary>
    /// Runs the check. It fails if it returns false, throws, or violates a <see cref="CheckContext.Require"/>.
    /// </summary>
    Task<bool> RunAsync();
}
