using Quorate.Cli.Errors;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A validated file or directory, and how to import it.</summary>
internal sealed record ImportRequest(PairReader Reader, ImportSource Source, Mvcc.EditRules Rules)
{
    /// <summary>How often an import is tried while other clients change its keys.</summary>
    public const int AttemptsMax = 10;

    /// <summary>The range in which keys that are missing from the file are deleted; null to delete none.</summary>
    public PruneScope? Pruned { get; init; }

    public bool IsDryRun { get; init; }

    public bool MustBeAtomic { get; init; }

    public ImportPlan NewPlan() => new(Source, Rules, Pruned?.Keys, IsDryRun);

    /// <exception cref="CommandException">The plan would do more or less than the user has asked for.</exception>
    public void Validate(ImportPlan plan, DumpBatches batches)
    {
        Pruned?.Validate(plan);
        if (MustBeAtomic && !batches.IsAtomic)
        {
            throw Reader.Fault(batches.TooLarge);
        }
    }
}
