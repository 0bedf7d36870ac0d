using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Cli.Common;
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

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(StandbyPosition))]
    private sealed partial class Json : JsonSerializerContext;
}
