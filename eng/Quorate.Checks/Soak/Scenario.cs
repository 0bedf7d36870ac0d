namespace Quorate.Checks;

/// <summary>What a step of the soak run may disturb. Each level includes those before it.</summary>
internal enum Impact
{
    /// <summary>No call may fail.</summary>
    None,

    /// <summary>Calls may fail, but the leader and its term must stay.</summary>
    Calls,

    /// <summary>There may be elections.</summary>
    Leader,
}

/// <summary>A fault or an administrative task. When <c>Run</c> returns, all servers and links are back.</summary>
internal sealed record Scenario(string Name, Impact Impact, Func<Task> Run, bool IsFault = true);
