using System.Text;
using System.Text.Json;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>An object such as <c>{"key":"YQ==","value":"MQ=="}</c>, before it is decoded.</summary>
internal sealed class JsonRecord(List<JsonField> fields, long line)
{
    /// <summary>An object with more fields than this is not a record.</summary>
    public const int FieldsMax = 32;

    public long Line => line;

    public JsonField Key => Find("key") ?? throw Invalid(line);

    public JsonField? Value => Find("value");

    /// <summary>The <c>flags</c> field, which every record in a Consul export has.</summary>
    public Int128? Flags => Find("flags") is { Type: JsonTokenType.Null } ? 0 : Find("flags")?.Integer;

    public long Lease => long.CreateSaturating(Find("lease")?.Integer ?? 0);

    /// <summary>Whether the record is part of a response of etcd's API or the HTTP API.</summary>
    public bool IsInResponse { get; init; }

    /// <summary>
    /// Whether the record is part of a response that has etcd's header. Its key and value are then base64-encoded.
    /// </summary>
    public bool HasHeader { get; init; }

    /// <summary>The encoding that the file states; null if it states none.</summary>
    public RecordEncoding? StatedEncoding =>
        HasHeader ? RecordEncoding.Base64 : Marker ?? (Flags is null ? null : RecordEncoding.Consul);

    /// <summary>
    /// The first field that is not the key, the value or known metadata, such as etcd's revisions or Consul's flags.
    /// </summary>
    public JsonField? Unknown => fields.Find(one => one.Name switch
    {
        "key" or "value" => !ReferenceEquals(one, Find(one.Name)),
        "encoding" => Marker is null,
        "createrevision" or "modrevision" => one.Integer is null,
        "flags" => Flags is null,
        "version" or "lease" => one.Integer is null || !(HasRevision || RecordEncodings.LooksEncoded(this)),
        "revision" or "level" or "index" or "agems" => !HasRevision,
        "createindex" or "modifyindex" or "lockindex" or "session" or "namespace" or "partition" => Flags is null,
        _ => true,
    });

    private bool HasRevision => IsInResponse || Find("modrevision") is not null;

    private RecordEncoding? Marker => Find("encoding")?.Value is not { } name ? null
        : Ascii.EqualsIgnoreCase(name, "base64") ? RecordEncoding.Base64
        : Ascii.EqualsIgnoreCase(name, "text") ? RecordEncoding.Text
        : null;

    public static InvalidDataException Invalid(long line) =>
        new($$"""line {{line}} is not a record such as {"key":...,"value":...}; for settings, use --format nested""");

    public DumpPair Decode(RecordEncoding fallback)
    {
        var encoding = StatedEncoding ?? fallback;
        var advice = StatedEncoding is null ? "; if the file holds plain text, use --text" : "";
        var key = encoding == RecordEncoding.Base64 ? Key.FromBase64(advice) : Key.AsText();
        return new DumpPair(
            key,
            (Value, encoding) switch
            {
                (null, _) or ({ Type: JsonTokenType.Null }, RecordEncoding.Consul) => [],
                ({ } value, RecordEncoding.Text) => value.AsText(),
                ({ } value, _) => value.FromBase64(advice),
            },
            line, Lease);
    }

    private JsonField? Find(string name) => fields.Find(one => one.Name == name);
}
