using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>What could be read of a data directory.</summary>
/// <param name="Machine">The state. Reading a damaged value from it throws.</param>
/// <param name="Losses">The data that could not be recovered.</param>
internal sealed record SalvagedState(StateMachine Machine, SalvageLosses Losses) : IDisposable
{
    /// <summary>
    /// Lists the key versions to back up, with the length of each value. A damaged version is listed as a delete, so
    /// that the key's older value does not appear current. A key is "uncertain" if a write that could not be recovered
    /// may have changed it. Uncertain keys are deleted in an extra, final revision. Their last known values stay
    /// readable at earlier revisions.
    /// </summary>
    /// <param name="keepsUncertain">Whether to leave out that extra revision.</param>
    /// <param name="isOutline">Whether to leave out the values.</param>
    /// <param name="set">The versions to list.</param>
    public IEnumerable<(KeyVersion Version, int ValueLength)> ReadHistory(
        bool keepsUncertain, bool isOutline, VersionSet set)
    {
        using var view = Machine.OpenView();
        foreach (var (version, length) in view.ReadVersions(
            (revision, sub) => !isOutline && !Losses.IsDamaged(new VersionId(revision, sub)), set))
        {
            yield return Losses.IsDamaged(VersionId.Of(version))
                ? Delete(version.Kv.Key, version.Kv.ModRevision, version.SubRevision)
                : (version, length);
        }

        var deletes = !keepsUncertain && set.HasFlag(VersionSet.Uncompacted);
        foreach (var (sub, key) in Losses.Uncertain.Where(key => deletes && key.Revision is not null).Index())
        {
            yield return Delete(key.Key, view.Revision.Next, (uint)sub);
        }
    }

    /// <summary>
    /// Lists the time and author of the revisions in <see cref="ReadHistory"/>. The system is the author of each one
    /// that salvage has added or may have altered, because no user made that change.
    /// </summary>
    public IEnumerable<SavedStamp> ReadStamps(bool keepsUncertain)
    {
        using var view = Machine.OpenView();
        var unixMs = 0L;
        foreach (var saved in StampList.Read(view).Where(static saved => !saved.Stamp.IsEmpty))
        {
            unixMs = Stamp.Read(saved.Stamp.Span).UnixMs;
            yield return Losses.AlteredRevisions.Contains(saved.Revision) ? saved with { Stamp = BySystem() } : saved;
        }

        var deletes = Losses.Uncertain.Count(key => !keepsUncertain && key.Revision is not null);
        if (deletes > 0 && unixMs > 0)
        {
            yield return new SavedStamp(view.Revision.Next.Value, (uint)deletes, BySystem());
        }

        byte[] BySystem() => new Stamp(unixMs, AuthorKind.System, []).ToBytes();
    }

    /// <summary>
    /// Compacts each key that has a damaged old version to its next version. Otherwise the history would show a delete
    /// in its place, which an undo would repeat.
    /// </summary>
    public void DiscardDamagedHistory() => Machine.DiscardHistoryOf(
    [
        .. from lost in Losses.Lost
           where lost.SupersededAt is not null
           select new FloorRange(lost.Key.ToArray(), lost.SupersededAt!.Value, UnixMs: 0),
    ]);

    /// <summary>The number of keys that exist at the last revision that <c>ReadHistory</c> returns.</summary>
    public long CountKeys(bool keepsUncertain) => Machine.Stats.Keys
        - Losses.Lost.Count(static lost => lost.SupersededAt is null)
        - Losses.Uncertain.Count(key => !keepsUncertain && key.Revision is not null);

    /// <inheritdoc/>
    public void Dispose() => Machine.Dispose();

    private static (KeyVersion, int) Delete(ReadOnlyMemory<byte> key, Revision revision, uint sub) =>
        (new KeyVersion(new KeyValue { Key = key, ModRevision = revision }, sub, IsDelete: true), 0);
}
