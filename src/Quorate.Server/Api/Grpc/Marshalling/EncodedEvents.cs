using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>A watch response whose encoded events are shared with all other watchers that receive them.</summary>
/// <param name="rest">The response without its events.</param>
/// <param name="capacity">How many events are expected.</param>
internal sealed class EncodedEvents(WatchResponse rest, int capacity = 0)
{
    private readonly List<EncodedEvent> _events = new(capacity);

    /// <summary>The response without its events.</summary>
    public WatchResponse Rest => rest;

    public int Count => _events.Count;

    /// <summary>The encoded size of the events.</summary>
    public long EventBytes { get; private set; }

    /// <summary>The encoded size of the whole response, which protobuf limits to 2 GiB.</summary>
    public int MessageLength => checked((int)(rest.CalculateSize() + EventBytes));

    /// <summary>Serializes the response as a WatchResponse.</summary>
    public static void Serialize(EncodedEvents response, SerializationContext context)
    {
        context.SetPayloadLength(response.MessageLength);
        var output = context.GetBufferWriter();
        response.Rest.WriteTo(output);
        var events = new GatheringWriter(output);
        foreach (var encoded in response._events)
        {
            encoded.WriteTo(ref events);
        }

        events.End();
        context.Complete();
    }

    /// <summary>Appends an encoded event.</summary>
    public void Add(EncodedEvent encoded)
    {
        _events.Add(encoded);
        EventBytes += encoded.Length;
    }

    /// <summary>Decodes the response for an in-process caller. Call it only once.</summary>
    public WatchResponse ToMessage()
    {
        _events.ForEach(encoded => rest.Events.Add(encoded.ToMessage()));
        return rest;
    }
}
