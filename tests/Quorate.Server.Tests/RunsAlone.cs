namespace Quorate.Server.Tests;

/// <summary>The classes of this collection run one at a time, after all others.</summary>
[CollectionDefinition(nameof(RunsAlone), DisableParallelization = true)]
public sealed class RunsAlone;
