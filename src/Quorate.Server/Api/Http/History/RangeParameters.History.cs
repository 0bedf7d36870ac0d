using System.Buffers.Text;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server.Api.Http;

/// <content>Parses the parameters of history routes. A single key is specified as in the <c>/key</c> route.</content>
internal sealed partial class RangeParameters
{
    private static readonly string[] Bounds = ["prefix", "start", "end"];

    /// <summary>
    /// Parses the query string of a history route. Conversions such as <c>ToDiff</c> validate it further, so check
    /// <see cref="Fault"/> only after calling one.
    /// </summary>
    /// <param name="path">The key in the path; null if the route has none.</param>
    /// <param name="text">The query.</param>
    /// <param name="known">The route's own parameters.</param>
    /// <param name="timeoutMax">The longest timeout that is allowed.</param>
    public static RangeParameters OfHistory(string? path, ReadOnlySpan<char> text, string[] known, TimeSpan timeoutMax)
    {
        var read = new RangeParameters();
        read.Take(text, [.. known, "key"], timeoutMax);

        // Unlike the /key route, reject standard base64 in ?key= and accept only base64url. Otherwise an unencoded key
        // such as /app/pw could be mistaken for base64.
        read.Require(
            Base64Url.IsValid(read.Bytes("key")),
            "key= must be base64url (letters, digits, '-' and '_'); put a plain key in the path, as on /key/<key>");
        var key = read._values.ContainsKey("key") ? read.Token("key") : null;
        if (path is not null)
        {
            read.Require(key is null, "the key is given twice: in the path and as ?key=");
            read.Require(
                PercentDecoder.Decode(path, out key, out _) == PercentFault.None,
                "the key in the path must be percent-encoded ASCII without a zero byte; or use ?key=<base64url>");
        }

        if (key is not null)
        {
            read.Require(
                !Bounds.Append("all").Append("source").Any(read._values.ContainsKey),
                "a single key cannot be combined with prefix, start, end, all or source");
            read._values["key"] = key;
        }

        return read;
    }

    public HistoryQuery ToChanges() => ToPage() with
    {
        From = Point("since"),
        To = Point("until") ?? default,
        Author = Encoding.UTF8.GetString(Bytes("author")),
        LimitPerRevision = Number("limit_per_revision"),
    };

    public HistoryQuery ToDiff()
    {
        Require(_values.ContainsKey("from"), "from= is required: a revision, a time, or an age such as 10m");
        return ToPage() with { From = Point("from"), To = Point("to") ?? default };
    }

    public KeyEdit ToRevert()
    {
        Require(
            _values.ContainsKey("to") != _values.ContainsKey("revision"),
            "use either to=, to return keys to a point, or revision=, to undo one revision");
        Require(
            Text("to") is not { } text || !PointText.LacksOffset(text),
            "to= has no time zone; add Z for UTC, or an offset, as in 2026-03-01T14:30:00+01:00");
        var namesKeys = Bounds.Append("key").Append("all").Any(_values.ContainsKey);
        return Point("to") is { } to
            ? new KeyEdit.Revert(ToWrittenKeys("revert"), to)
            : new KeyEdit.Undo(Number("revision"), namesKeys ? ToWrittenKeys("revert") : null);
    }

    public KeyEdit.Copy ToCopy(bool isMove) =>
        new(Bytes("source"), Bytes("destination"), Flag("prefix"), isMove, Flag("overwrite"))
        {
            Prunes = Flag("prune"),
        };

    public KeyEdit ToBulkDelete() => new KeyEdit.Delete(ToWrittenKeys("delete"));

    /// <summary>Reads an edit's rules. The lists of keys are in the body, because they can be long.</summary>
    public EditRules ToRules(ReadOnlyMemory<byte> body)
    {
        var rules = EditBody.Read(body, Flag("include_leased"));
        Require(rules is not null, EditBody.Expected);
        return rules ?? EditRules.Default;
    }

    /// <summary>Returns the keys that a write applies to. Selecting all keys must be explicit.</summary>
    public KeySpan ToWrittenKeys(string verb)
    {
        if (!_values.ContainsKey("key"))
        {
            RequireBounds(verb);
        }

        return ToKeys();
    }

    /// <summary>
    /// Returns the <c>preview</c> parameter: a token from a dry run, used to check that nothing has changed since. An
    /// empty value is rejected, so that an unset shell variable cannot disable that check.
    /// </summary>
    public byte[] ToPreview()
    {
        Require(Text("preview") is not "", "preview is empty; give it a value or omit it");
        return Token("preview");
    }

    public KeySpan ToKeys()
    {
        var (start, end) = ToRange();
        return _values.TryGetValue("key", out var key) ? new(key) : new(start, end);
    }

    private HistoryQuery ToPage() =>
        new(ToKeys()) { Limit = Number("limit"), Cursor = Token("cursor"), KeysOnly = Flag("keys_only") };

    private StorePoint? Point(string name)
    {
        StorePoint? point = null;
        var fault = Text(name) is { } text ? KeyQuery.ParsePoint(text, name, out point) : null;
        Fault ??= fault;
        return point;
    }

    private byte[] Token(string name)
    {
        var isValid = Base64Url.IsValid(Bytes(name));
        Require(isValid, $"{name} must be copied unchanged from an earlier response");
        return isValid ? Base64Url.DecodeFromUtf8(Bytes(name)) : [];
    }

    public void Require(bool holds, string message) => Fault ??= holds ? null : message;
}
