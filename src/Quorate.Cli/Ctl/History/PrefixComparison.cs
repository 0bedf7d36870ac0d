using System.Runtime.CompilerServices;
using Quorate.Cli.Ctl.Mirroring;
using Quorate.Cli.Errors;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.History;

/// <summary>Compares the values under two prefixes at one revision. It only reads, and uses only etcd's API.</summary>
internal static class PrefixComparison
{
    /// <summary>Returns the differences, each under its name without the prefix.</summary>
    /// <exception cref="CommandException">One side has no keys, so it is probably mistyped.</exception>
    public static async Task<DiffAnswer> RunAsync(
        ClientCall call, KeyRange first, KeyRange second, bool keysOnly, CancellationToken cancellationToken)
    {
        var header = await RequireKeysAsync(first);
        await RequireKeysAsync(second);
        var differences = MergeAsync(ScanAsync(first), ScanAsync(second), cancellationToken)
            .Select(one => keysOnly ? WithoutValues(one) : one);
        return new(header, differences, header.Revision, header.Revision);

        // A mirror's paging also works with versions of etcd that cannot stream a range.
        async IAsyncEnumerable<(Bytes Name, KeyValue Kv)> ScanAsync(KeyRange keys)
        {
            var (side, after) = (new MirrorSide(call, keys.Key, onRetry: null), default(Bytes?));
            GetAnswer page;
            do
            {
                page = await (keys.IsOneKey
                    ? side.GetAsync(keys, new() { Revision = header.Revision }, cancellationToken)
                    : side.ReadPageAsync(after, header.Revision, cancellationToken));
                foreach (var kv in page.KeyValues)
                {
                    after = keys.IsOneKey ? second.Key : side.NameOf(kv.Key);
                    yield return (after.Value, kv);
                }
            }
            while (page.More);
        }

        async Task<AnswerHeader> RequireKeysAsync(KeyRange keys)
        {
            var found = await call.AskAsync(
                client => client.Kv.GetAsync(keys, new() { KeysOnly = true, Limit = 1 }, cancellationToken),
                cancellationToken);
            return found.First is not null ? found.Header : throw new CommandException(
                $"no key {(keys.IsOneKey ? "is named" : "starts with")} {DiffPrinter.Quote(keys.Key)}; check the name"
                + (keys.IsOneKey ? "" : " and its separator"))
            {
                Code = "not_found",
            };
        }
    }

    /// <summary>Adds the slash that a prefix lacks, so that <c>prod</c> does not include <c>prod-eu/</c>.</summary>
    public static KeyRange AsFolder(KeyRange keys) => !keys.IsOneKey && FolderPrefix.EndsInName(keys.Key.Span)
        ? KeyRange.Prefix((byte[])[.. keys.Key.Span, (byte)'/'])
        : keys;

    private static KeyDifference WithoutValues(KeyDifference one) =>
        new(one.Key, WithoutValue(one.Before), WithoutValue(one.After)) { ValuesOmitted = true };

    private static KeyValue? WithoutValue(KeyValue? kv) => kv is null ? null : kv with { Value = Bytes.Empty };

    private static async IAsyncEnumerable<KeyDifference> MergeAsync(
        IAsyncEnumerable<(Bytes Name, KeyValue Kv)> first, IAsyncEnumerable<(Bytes Name, KeyValue Kv)> second,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var left = first.GetAsyncEnumerator(cancellationToken);
        await using var right = second.GetAsyncEnumerator(cancellationToken);
        var (hasLeft, hasRight) = (await left.MoveNextAsync(), await right.MoveNextAsync());
        while (hasLeft || hasRight)
        {
            var order = !hasRight ? -1 : !hasLeft ? 1 : left.Current.Name.CompareTo(right.Current.Name);
            var (before, after) = (order <= 0 ? left.Current.Kv : null, order >= 0 ? right.Current.Kv : null);
            if (order != 0 || before!.Value != after!.Value)
            {
                yield return new((order <= 0 ? left : right).Current.Name, before, after);
            }

            hasLeft = order <= 0 ? await left.MoveNextAsync() : hasLeft;
            hasRight = order >= 0 ? await right.MoveNextAsync() : hasRight;
        }
    }
}
