using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Decides whether a member has caught up; see docs/adr/0038-when-a-member-serves.md. Thread-safe.</summary>
/// <param name="state">Provides the state machine, which shows how much of the log has been applied.</param>
/// <param name="atStartup">The Raft status at startup, before any input was processed.</param>
/// <param name="lastHeld">If the member lost its log, the last entry that the log may have held.</param>
/// <param name="lastAuthChange">
/// The last change to users or roles that is not known to be committed; see <see cref="FindLastAuthChange"/>.
/// </param>
internal sealed class CatchUpTracker(StateInUse state, RaftStatus atStartup, EntryId lastHeld, EntryId lastAuthChange)
{
    private const int ReadBytesMax = 48 * 1024;

    // A member normally counts as caught up only after it has published its name through the log. A sole voter need not
    // wait for that, because its log already has every committed entry. With a full disk it would wait forever.
    private readonly bool _isSoleVoter =
        atStartup.Config is { IsJoint: false, Voters: [var only] } && only == atStartup.Self;

    private volatile bool _isDone;

    /// <inheritdoc cref="MemberOptions.RequiresAuth"/>
    public bool RequiresAuth { get; init; }

    /// <summary>The member's current catch-up phase.</summary>
    public CatchUp Current => _isDone ? CatchUp.Done : Update();

    /// <summary>
    /// Finds the last entry that changes users or roles after the commit index stored in the WAL; zero if there is
    /// none. The stored index lags behind the real one, so the member may have applied that entry before it stopped.
    /// </summary>
    public static EntryId FindLastAuthChange(GroupLog log, LogIndex applied)
    {
        var found = EntryId.Zero;
        var records = new List<ReadOnlyMemory<byte>>();
        var last = log.Recovered.Entries is [.., var newest] ? newest.Id : EntryId.Zero;
        for (var next = LogIndex.Max(applied, log.Recovered.CommitHint).Next; next <= last.Index; next += records.Count)
        {
            records.Clear();
            var isRead = log.Store.TryRead(new EntryRange(next, last.Index), ReadBytesMax, records);
            Invariant.Holds(isRead, $"recovered entries {next}..{last.Index} are not in the WAL");
            foreach (var record in records)
            {
                if (EntryRecord.TryRead(record.Span, out var header, out var payload)
                    && header.Kind == EntryKind.Command && payload is [_, CommandFormat.Auth, ..])
                {
                    found = header.Id;
                }
            }
        }

        return found;
    }

    private CatchUp Update()
    {
        try
        {
            var current = Compute(state.Root);
            if (current == CatchUp.Done)
            {
                _isDone = true;
            }

            return current;
        }
        catch (ObjectDisposedException)
        {
            // The state is disposed: the member has stopped, or is being replaced by a new instance that will first
            // replay its log.
            return CatchUp.Replaying;
        }
    }

    // A later leader may have discarded the entry lastHeld or lastAuthChange. The member still gets past that id: ids
    // compare by term first, so any entry from the later leader is greater.
    // A joining member proposes an entry that publishes its name. Once it has applied that entry, it has also applied
    // everything that was committed before it reached a leader, so it has caught up.
    private CatchUp Compute(StoreRoot root)
    {
        var applied = new EntryId(new Term(root.Applied.Term), new LogIndex(root.Applied.Index));
        if (applied.Index < atStartup.Commit)
        {
            return CatchUp.Replaying;
        }

        if (applied < lastHeld)
        {
            return CatchUp.Restoring;
        }

        if (applied < lastAuthChange)
        {
            return CatchUp.ConfirmingAuth;
        }

        if (RequiresAuth && !root.Tables.Auth.IsEnabled)
        {
            return CatchUp.EnablingAuth;
        }

        if (_isSoleVoter || root.Members.Find(atStartup.Self.Value) is not null)
        {
            return CatchUp.Done;
        }

        return CatchUp.Joining;
    }
}
