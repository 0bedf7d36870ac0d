using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// The state of a standby, stored as JSON. Its key is under the destination prefix, so it needs no further permission
/// and is part of every backup of the data.
/// </summary>
internal sealed partial record StandbyPosition
{
    /// <summary>The last revision of the source whose changes are all applied; 0 before the first write.</summary>
    public required long Revision { get; init; }

    /// <summary>False while a copy, a repair or a revision of several transactions is incomplete.</summary>
    public bool Consistent { get; init; }

    /// <summary>Whether the standby has been put into service. No mirror may write to it then.</summary>
    public bool Promoted { get; init; }

    /// <summary>Why the source is no longer followed; null if it is. Only an operator clears it.</summary>
    public string? Halted { get; init; }

    /// <summary>Whether the last mirror had <c>--force</c>; null if an earlier release did not record that.</summary>
    public bool? Forced { get; init; }

    /// <summary>How many keys an incomplete repair or delete is going to leave; otherwise null.</summary>
    public long? ExpectedKeys { get; init; }

    /// <summary>
    /// The last revision of the source that the standby was certainly equal to; 0 if none is known. It trails
    /// <see cref="Revision"/> during a repair, and briefly after a progress notification, which may be premature.
    /// </summary>
    public long Verified { get; init; }

    /// <summary>The newest key without a lease that was seen in the source, even if it was deleted since.</summary>
    public Creation? Newest { get; init; }

    public ulong SourceCluster { get; init; }

    public required string SourcePrefix { get; init; }

    /// <summary>The destination's lease for all keys that have a lease in the source; 0 if there is none.</summary>
    public long Lease { get; init; }

    /// <summary>Increases whenever another mirror takes over, so a lower value comes from a backup.</summary>
    public long Epoch { get; init; }

    /// <summary>A random number that identifies the transaction that wrote this value.</summary>
    public long WriteId { get; init; }

    private static ReadOnlySpan<byte> Name => "__quorate_mirror__"u8;

    public static Bytes KeyOf(ReadOnlySpan<byte> prefix) => (byte[])[.. prefix, .. Name];

    /// <summary>Whether a key is the position of a standby with any prefix.</summary>
    public static bool IsKey(Bytes key) => key.Span.EndsWith(Name);

    /// <summary>Parses a stored position; null if the key does not exist.</summary>
    public static StandbyPosition? Parse(KeyValue? stored)
    {
        try
        {
            return stored is null ? null : JsonSerializer.Deserialize(stored.Value.Span, Json.Default.StandbyPosition);
        }
        catch (JsonException)
        {
            throw new CommandException(
                $"the key {MirrorPair.Quote(stored!.Key)} is reserved for the position of a standby, but has another "
                + "value; rename it");
        }
    }

    public Bytes ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, Json.Default.StandbyPosition);

    /// <summary>Updates <see cref="Newest"/> from keys of the source. Of equally new keys, the last one wins.</summary>
    public StandbyPosition WithNewest(IEnumerable<KeyValue?> keys) =>
        keys.Where(static kv => kv?.Lease == LeaseId.None).Reverse().MaxBy(static kv => kv!.CreateRevision) is { } kv
        && kv.CreateRevision >= (Newest?.Revision ?? 0)
            ? this with { Newest = new(Convert.ToBase64String(kv.Key.Span), kv.CreateRevision) }
            : this;

    /// <summary>A key of the source, in Base64, and the revision that created it.</summary>
    public sealed record Creation(string Key, long Revision);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(StandbyPosition))]
    private sealed partial class Json : JsonSerializerContext;
}
