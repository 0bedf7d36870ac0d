using Quorate.Cli.Ctl.History;
using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>Maps the keys of the source to those of the destination, and compares them.</summary>
internal sealed record MirrorPair(MirrorSide Source, MirrorSide Destination)
{
    /// <summary>Formats a key for a message.</summary>
    public static string Quote(Bytes key) => $"'{TerminalText.Escape($"{key}")}'";

    /// <summary>Adds the change for a key of the source to a list, unless that key is not mirrored.</summary>
    public void AddChange(List<MirrorChange> changes, KeyValue kv, bool isDeleted = false)
    {
        var key = Destination.KeyOf(Source.NameOf(kv.Key));
        if (key.IsEmpty)
        {
            Source.Call.Context.WarnNow($"skipping {Quote(kv.Key)}: the key is empty without its prefix");
        }
        else if (!StandbyPosition.IsKey(kv.Key) && !StandbyPosition.IsKey(key))
        {
            changes.Add(new MirrorChange(key, isDeleted ? null : kv));
        }
    }

    /// <summary>Compares one page of keys.</summary>
    /// <param name="after">The <see cref="Page.Next"/> of the previous page; null for the first.</param>
    /// <param name="revisions">The revision to read on each side; 0 for the current one.</param>
    /// <param name="lease">The lease that leased keys must have in the destination; null to ignore leases.</param>
    /// <param name="stop">Cancels the reads.</param>
    public async Task<Page> CompareAsync(
        Bytes? after, (long Source, long Destination) revisions, LeaseId? lease, CancellationToken stop)
    {
        var pages = await Task.WhenAll(
            Source.ReadPageAsync(after, revisions.Source, stop),
            Destination.ReadPageAsync(after, revisions.Destination, stop));

        // Both sides are known only as far as the page that ends first.
        var end = new[] { EndOf(Source, pages[0]), EndOf(Destination, pages[1]) }.Min();
        var found = UpToEnd(Destination, pages[1]).ToDictionary(static kv => kv.Key);
        found.Remove(Destination.PositionKey);
        var wanted = new List<MirrorChange>();
        foreach (var kv in UpToEnd(Source, pages[0]))
        {
            AddChange(wanted, kv);
        }

        var puts = wanted.FindAll(change => !found.TryGetValue(change.Key, out var copy) || !Matches(change, copy));
        var extra = found.Keys.Except(wanted.Select(static change => change.Key));

        // Deletes come first, so that they make space for the puts under a limit.
        return new Page([.. extra.Select(static key => new MirrorChange(key, null)), .. puts], wanted.Count, end)
        {
            Copies = found,
            Originals = pages[0].KeyValues,
        };

        IEnumerable<KeyValue> UpToEnd(MirrorSide side, GetAnswer page) =>
            page.KeyValues.TakeWhile(kv => end is not { } last || side.NameOf(kv.Key) <= last);

        bool Matches(MirrorChange change, KeyValue copy) => change.Source!.Value == copy.Value && (lease is null
            || (copy.Lease == LeaseId.None ? !change.IsLeased : change.IsLeased && copy.Lease == lease));
    }

    /// <summary>Compares one page with the current destination. Returns null if the revision is compacted.</summary>
    public async Task<Page?> TryCompareAsync(Bytes? after, long revision, LeaseId lease, CancellationToken stop)
    {
        try
        {
            return await CompareAsync(after, (revision, 0), lease, stop);
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.Compacted)
        {
            return null;
        }
    }

    /// <summary>Returns warnings if a missing slash changes which keys are written, or deleted by a standby.</summary>
    public async Task<List<string>> CheckPrefixesAsync(bool isStandby, CancellationToken stop)
    {
        var (from, to) = (Source.Prefix.Memory, Destination.Prefix.Memory);
        if (!FolderPrefix.EndsInName(from.Span) && !FolderPrefix.EndsInName(to.Span))
        {
            return [];
        }

        try
        {
            var keys = await SampleAsync(Source);
            return
            [
                .. FolderPrefix.CheckCopy(from, to, keys),
                .. isStandby ? FolderPrefix.CheckSelection(to, await SampleAsync(Destination), MayBeCopied) : [],
            ];

            bool MayBeCopied(ReadOnlyMemory<byte> folder) =>
                keys is [] || FolderPrefix.Under(FolderPrefix.Rename(folder, to, from), keys).Any();
        }
        catch (QuorateException) when (isStandby)
        {
            // A standby must start during an outage.
            return [];
        }

        async Task<List<ReadOnlyMemory<byte>>> SampleAsync(MirrorSide side) =>
            (await PrefixCheck.SampleAsync(side.Call, side.Prefix, stop))
            .FindAll(static key => !StandbyPosition.IsKey(key));
    }

    /// <summary>Rejects a mirror within one cluster that would write to, or delete, the keys that it reads.</summary>
    /// <remarks>
    /// It grants a lease at the destination and looks it up at the source. Addresses prove nothing, and neither do
    /// cluster ids: separate clusters that were started with the same flags have the same id.
    /// </remarks>
    public async Task RejectLoopAsync(bool deletesExtraKeys, CancellationToken stop)
    {
        var isLoop = Destination.Prefix.Span.StartsWith(Source.Prefix.Span);
        if (!isLoop && !(deletesExtraKeys && Source.Prefix.Span.StartsWith(Destination.Prefix.Span)))
        {
            return;
        }

        await using var mark =
            await Destination.AskAsync(client => client.Lease.KeepNewAsync(TimeSpan.FromMinutes(1), stop), stop);
        try
        {
            await Source.AskAsync(client => client.Lease.GetAsync(mark.Id, cancellationToken: stop), stop);
        }
        catch (QuorateException fault) when (fault.Code == "lease_not_found")
        {
            return;
        }

        throw CommandException.Usage(
            $"the mirror would {(isLoop ? "copy its own writes forever" : "delete its own source")}; "
            + "use another destination");
    }

    private static Bytes? EndOf(MirrorSide side, GetAnswer page) =>
        page.More ? side.NameOf(page.KeyValues[^1].Key) : default(Bytes?);

    /// <summary>The result of comparing one page.</summary>
    /// <param name="Repairs">The changes that would make the destination equal to the source.</param>
    /// <param name="Keys">How many keys the source has in the page.</param>
    /// <param name="Next">The name after which the next page starts; null if this was the last.</param>
    public sealed record Page(List<MirrorChange> Repairs, int Keys, Bytes? Next)
    {
        /// <summary>What the destination has in the page.</summary>
        public required Dictionary<Bytes, KeyValue> Copies { get; init; }

        /// <summary>The keys that were read from the source, which may extend beyond the page.</summary>
        public required IReadOnlyList<KeyValue> Originals { get; init; }
    }
}
