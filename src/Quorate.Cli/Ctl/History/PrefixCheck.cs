using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.History;

/// <summary>
/// Finds out whether a missing slash changes what a command does; see <see cref="FolderPrefix"/>. It needs nothing from
/// the server that etcd or an older member lacks.
/// </summary>
internal static class PrefixCheck
{
    private const int SampleKeys = 100;

    /// <summary>Whether a range is a prefix that may lack its slash.</summary>
    public static bool Applies(KeyRange keys) =>
        FolderPrefix.EndsInName(keys.Key.Span) && keys == KeyRange.Prefix(keys.Key);

    /// <summary>The warnings for a plan. An older member does not send them.</summary>
    public static List<string> OfPlan(Mvcc.KeyEdit edit, EditAnswer plan)
    {
        var keys = plan.Differences.ToLookup(static one => one.After is not null, static one => one.Key.Memory);

        // Only the server knows about a folder that the plan does not change.
        return [.. Check(foldersExist: false).Union(Check(foldersExist: true).Intersect(plan.Warnings))];

        List<string> Check(bool foldersExist) =>
            FolderPrefix.Check(edit, puts: keys[true], deletes: keys[false], _ => foldersExist);
    }

    /// <summary>Returns a warning if a range is a prefix with keys outside its folder.</summary>
    public static async Task<List<string>> OfRangeAsync(
        ClientCall call, KeyRange keys, CancellationToken cancellationToken) => Applies(keys)
        ? FolderPrefix.CheckSelection(keys.Key.Memory, await SampleAsync(call, keys.Key, cancellationToken))
        : [];

    /// <summary>Prints that warning. A terminal then asks.</summary>
    public static async Task ConfirmRangeAsync(
        this ConfirmationPrompt prompt, ClientCall call, KeyRange keys, bool isConfirmed,
        CancellationToken cancellationToken) =>
        await prompt.WarnAsync(call, await OfRangeAsync(call, keys, cancellationToken), isConfirmed, cancellationToken);

    /// <summary>Checks the deletes of a transaction in the same way.</summary>
    public static async Task ConfirmDeletesAsync(
        this ConfirmationPrompt prompt, ClientCall call, Txn txn, CancellationToken cancellationToken)
    {
        foreach (var keys in txn.Then.Concat(txn.Else).OfType<Op.Delete>().Select(static op => op.Keys).Distinct())
        {
            await prompt.ConfirmRangeAsync(call, keys, isConfirmed: false, cancellationToken);
        }
    }

    /// <summary>Reads the first keys before, in and after the folders <c>PREFIX/</c> and <c>PREFIX:</c>.</summary>
    public static async Task<List<ReadOnlyMemory<byte>>> SampleAsync(
        ClientCall call, Bytes prefix, CancellationToken cancellationToken)
    {
        var (keys, rest) = (new List<ReadOnlyMemory<byte>>(), KeyRange.Prefix(prefix));
        var options = new GetOptions { KeysOnly = true, Limit = SampleKeys };
        Bytes[] bounds = [.. "/0:;".Select(next => (Bytes)(byte[])[.. prefix.Span, (byte)next])];
        try
        {
            while (!rest.Key.IsEmpty)
            {
                var page = await call.AskAsync(
                    client => client.Kv.GetAsync(rest, options, cancellationToken), cancellationToken);
                keys.AddRange(page.KeyValues.Select(static kv => kv.Key.Memory));
                var start = page.More ? Array.Find(bounds, key => key > page.KeyValues[^1].Key) : default;
                rest = rest with { Key = start };
            }
        }
        catch (QuorateException e) when (MayStillWrite(e))
        {
            // The check continues with the keys that were read.
        }

        return keys;
    }

    /// <summary>Reads the first key of a range; null if the read is rejected.</summary>
    public static async Task<GetAnswer?> PeekAsync(
        ClientCall call, KeyRange keys, bool keysOnly, CancellationToken cancellationToken)
    {
        var first = new GetOptions { KeysOnly = keysOnly, Limit = 1 };
        try
        {
            return await call.AskAsync(client => client.Kv.GetAsync(keys, first, cancellationToken), cancellationToken);
        }
        catch (QuorateException e) when (MayStillWrite(e))
        {
            return null;
        }
    }

    // A write may be allowed although the read of its check is not.
    private static bool MayStillWrite(QuorateException error) => error.Reason is QuorateErrorReason.PermissionDenied
        or QuorateErrorReason.TooManyRequests or QuorateErrorReason.LimitExceeded or QuorateErrorReason.TooLarge;
}
