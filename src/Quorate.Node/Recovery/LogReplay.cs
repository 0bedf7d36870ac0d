using System.Runtime.InteropServices;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Applies the log of a stopped node, for offline tools that have no apply loop.</summary>
internal sealed class LogReplay(StateMachine machine) : IApplySink
{
    private const int StepBytes = 1024 * 1024;
    private const int BytesMax = 4 * 1024 * 1024;
    private readonly List<ReadOnlyMemory<byte>> _records = [];

    /// <summary>Loads the snapshot of a stopped node, and applies its log up to an entry.</summary>
    /// <exception cref="RecoveryRefusedException">The log was written by a newer program.</exception>
    public static StateMachine Load(DataDirectory directory, LogIndex last)
    {
        using var wal = directory.OpenLog(new WalOptions());
        var log = wal.OpenGroup(GroupId.First);
        var (machine, _) = NodeStarter.LoadState(
            directory, log, directory.OpenSnapshots(), new StateMachineOptions(), StepBytes);
        try
        {
            new LogReplay(machine).ApplyTo(log.Store, last);
            return machine;
        }
        catch (UnknownCommandException fault)
        {
            machine.Dispose();
            throw new RecoveryRefusedException(
                $"{directory.Path} was written by a newer version of Quorate: use that version ({fault.Message})");
        }
        catch (StorageException)
        {
            machine.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Applies the entries after the state's applied index, up to and including <paramref name="last"/>.
    /// </summary>
    /// <exception cref="UnknownCommandException">An entry was written by a newer version.</exception>
    public void ApplyTo(LogStore log, LogIndex last)
    {
        for (var next = machine.Applied.Index + 1; next <= last.Value; next = machine.Applied.Index + 1)
        {
            _records.Clear();
            var found = log.TryRead(new EntryRange(new LogIndex(next), last), BytesMax, _records);
            Invariant.Holds(found, $"entries {next}..{last} are not in the WAL, which starts after {log.Before}");
            machine.ApplyBatch(CollectionsMarshal.AsSpan(_records.ConvertAll(CommittedEntries.Of)), this);
        }
    }

    /// <summary>Applies one entry that is not in the log.</summary>
    public void Apply(EntryId id, EntryKind kind, ReadOnlyMemory<byte> payload) =>
        machine.ApplyBatch([CommittedEntries.Of(id, kind, payload, wantsResult: false)], this);

    void IApplySink.Completed(int ordinal, ApplyResult result) =>
        Invariant.Holds(condition: false, $"entry {ordinal} of a replayed batch returned a result");
}
