using System.Globalization;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server.Api.Http;

/// <summary>Parses the body of <c>POST /txn</c>. Errors are recorded in the <see cref="JsonFields"/>.</summary>
/// <param name="isBase64">Whether keys and values are base64, and not text.</param>
internal sealed class TxnBody(bool isBase64)
{
    private static readonly (string Name, CompareTarget Target)[] Numbers =
    [
        ("modRevision", CompareTarget.ModRevision), ("createRevision", CompareTarget.CreateRevision),
        ("version", CompareTarget.Version),
    ];

    // The comparison operators, in the same order as the members of the CompareRelation enum.
    private static readonly string[] Relations = ["=", ">", "<", "!="];

    /// <summary>Converts the body to a commit command.</summary>
    public CommitCommand Read(JsonFields body)
    {
        var commit = new CommitCommand
        {
            Base = new Revision(body.Number("base") ?? 0),
            Label = body.Text("label") ?? "",
            Reads = body.Objects("reads", ReadSpan),
            Conditions = body.Objects("conditions", ReadCondition),
        };
        var writes = body.Objects("writes", ReadWrite);
        if (commit.Reads.Count + commit.Conditions.Count + writes.Count == 0 && body.Fault is null)
        {
            body.Reject("""the transaction is empty; try {"writes":[{"op":"put","key":"a","value":"1"}]}""");
        }

        return commit with
        {
            Removes = [.. writes.OfType<KeySpan>()],
            Puts = [.. writes.OfType<PutCommand>()],
            Adjusts = [.. writes.OfType<Adjustment>()],
        };
    }

    private object? ReadWrite(JsonFields write) => write.Required("op") switch
    {
        "put" => new PutCommand(
            Key(write), Bytes(write, "value") ?? Missing<ReadOnlyMemory<byte>>(write, "value"), ReadLease(write)),
        "remove" => ReadSpan(write),
        "adjust" => new Adjustment(Key(write), write.Number("by") ?? Missing<long>(write, "by")),
        var other => Reject<object>(write, $"\"op\" must be put, remove or adjust, not \"{other}\""),
    };

    private static long ReadLease(JsonFields put) =>
        long.TryParse(put.Text("lease") ?? "0", NumberStyles.AllowHexSpecifier, provider: null, out var id)
            ? id
            : Reject<long>(put, "the field \"lease\" must be a lease id in hexadecimal");

    // Reject empty bounds, so that an unset shell variable cannot delete more keys than intended.
    private KeySpan ReadSpan(JsonFields span) =>
        (Bytes(span, "key"), Bytes(span, "prefix"), Bytes(span, "start"), Bytes(span, "end")) switch
        {
            ({ IsEmpty: false } key, null, null, null) => new KeySpan(key),
            (null, { IsEmpty: false } prefix, null, null) => new KeySpan(prefix, KeyRange.PrefixEnd(prefix.Span)),
            (null, null, { IsEmpty: false } start, null) => new KeySpan(start, KeyRange.FromKey),
            (null, null, { IsEmpty: false } start, { IsEmpty: false } end) => new KeySpan(start, end),
            _ => Reject<KeySpan>(
                span, "no keys selected: set key, prefix, or start with an optional end; none may be empty"),
        };

    private TxnCompare ReadCondition(JsonFields condition)
    {
        var (key, end) = ReadSpan(condition);
        var relation = Array.IndexOf(Relations, condition.Text("is") ?? Relations[0]);
        var compare = new TxnCompare(key, end, CompareTarget.Value, (CompareRelation)Math.Max(relation, 0));
        List<TxnCompare> named = Bytes(condition, "value") is { } value ? [compare with { Value = value }] : [];
        foreach (var (name, target) in Numbers)
        {
            if (condition.Number(name) is { } number)
            {
                named.Add(compare with { Target = target, Number = number });
            }
        }

        if (relation < 0 || named.Count != 1)
        {
            condition.Reject(relation < 0
                ? $"\"is\" must be one of {string.Join(' ', Relations)}"
                : "a condition must have exactly one of value, modRevision, createRevision and version");
        }

        return named.FirstOrDefault(compare);
    }

    private ReadOnlyMemory<byte> Key(JsonFields fields) =>
        Bytes(fields, "key") is { IsEmpty: false } key ? key : Missing<ReadOnlyMemory<byte>>(fields, "key");

    private ReadOnlyMemory<byte>? Bytes(JsonFields fields, string name)
    {
        if (fields.Text(name) is not { } text)
        {
            return null;
        }

        ReadOnlyMemory<byte> bytes = Encoding.UTF8.GetBytes(text);
        if (isBase64 && !KeyPairReader.TryBase64(bytes.Span, out bytes))
        {
            fields.Reject($"the field \"{name}\" is not base64");
        }

        return bytes;
    }

    private static T? Missing<T>(JsonFields fields, string name) =>
        Reject<T>(fields, $"the field \"{name}\" is missing");

    private static T? Reject<T>(JsonFields fields, string fault)
    {
        fields.Reject(fault);
        return default;
    }
}
