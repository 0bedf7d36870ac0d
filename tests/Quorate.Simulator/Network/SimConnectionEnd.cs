using System.Buffers.Binary;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// One end of a simulated connection. It sends to <see cref="Other"/>. Incoming data is queued until its delivery time,
/// or for longer if the network between the two ends is blocked.
/// </summary>
internal sealed class SimConnectionEnd(SimNetwork network, SimConnection connection, SimTransport transport)
    : IPeerConnection
{
    private const int EnvelopeBytes = 8;
    private const int PacketBytes = 16 * 1024;
    private readonly Queue<Parcel> _stalled = new();
    private readonly Queue<Parcel> _unsent = new();
    private byte[] _received = [];
    private int _receivedCount;
    private long _lastArrivalUs;
    private long _transmittedUs;
    private int _bytesOnTheWay;
    private bool _isClosing;

    public SimTransport Transport => transport;

    public SimConnectionEnd? Other { get; set; }

    public IPeerConnectionHandler? Handler { get; set; }

    public string Remote => $"host {Other!.Transport.Host}";

    public TimeSpan? RoundTrip => TimeSpan.FromMicroseconds(
        network.RoundTripUs(transport.Host, Other!.Transport.Host)
        + (2 * (network.Faults.DelayMinUs + network.Faults.DelayMeanUs)));

    /// <summary>Whether the handler was notified of the close, or its process is dead.</summary>
    public bool IsOver => IsEnded || !transport.Process.IsAlive;

    private bool IsEnded { get; set; }

    public bool TrySend(ReadOnlySpan<byte> bytes) => TrySend(bytes, network.Faults.QueueBytesMax);

    public bool TrySendRequest(ReadOnlySpan<byte> bytes) => TrySend(bytes, network.Faults.QueueBytesMax / 2);

    private bool TrySend(ReadOnlySpan<byte> bytes, int waitingBytesMax)
    {
        transport.Process.Touch();
        if (IsEnded || _isClosing)
        {
            return false;
        }

        if (Other!._bytesOnTheWay + bytes.Length > waitingBytesMax && Other._bytesOnTheWay > 0)
        {
            network.Count(FaultKind.SendQueueFull);
            return false;
        }

        if (network.Random.Chance(network.Faults.ResetChance))
        {
            network.Count(FaultKind.ConnectionReset);
            connection.Reset("connection reset (simulated)");
            return false;
        }

        SendFrames(bytes);
        return true;
    }

    public void Close()
    {
        if (IsEnded || _isClosing)
        {
            return;
        }

        _isClosing = true;
        Other!.QueueEnd("closed by the other side");
        EndSoon("closed");
    }

    /// <summary>Closes this end without delivering the data in flight.</summary>
    public void EndSoon(string why)
    {
        if (!IsEnded)
        {
            IsEnded = true;
            _stalled.Clear();
            network.Events.After(0, () => transport.Tell(() => Handler?.Closed(refused: false, why)));
            connection.ForgetIfDone();
        }
    }

    /// <summary>Closes this end after the data in flight is delivered.</summary>
    public void QueueEnd(string why) => Schedule(new Parcel([], why));

    /// <summary>Resumes delivery after the link or the process was blocked.</summary>
    public void Resume()
    {
        while (_stalled.Count > 0 && !IsStopped(_stalled.Peek()))
        {
            Hand(_stalled.Dequeue());
        }
    }

    private bool IsStopped(in Parcel parcel) => network.IsBlocked(Other!.Transport.Host, transport.Host)
        || transport.Machine.IsPaused || connection.IsStalled
        || network.Drops(Other.Transport.Host, transport.Host, parcel.Bytes.Length);

    // These frames rely on TCP: they are lost only with their connection.
    private static bool IsNeverResent(ReadOnlySpan<byte> body) => PeerFrame.KindOf(body) switch
    {
        PeerFrameKind.KeepAlive => CommitReport.TryRead(body, out _),
        var kind => kind <= PeerFrameKind.Refuse,
    };

    // Sends frames, and randomly drops, duplicates or reorders some. Consecutive unaffected frames are delivered
    // together, as in one TCP segment.
    private void SendFrames(ReadOnlySpan<byte> bytes)
    {
        var faults = network.Faults;
        var random = network.Random;
        var isPlain = faults is { LossChance: 0, DuplicateChance: 0, ReorderChance: 0 };
        var start = 0;
        for (var at = 0; at < bytes.Length;)
        {
            var length = EnvelopeBytes + BinaryPrimitives.ReadInt32LittleEndian(bytes[at..]);
            var frame = bytes.Slice(at, length);
            var body = frame[EnvelopeBytes..];
            transport.FrameLeaves(body);
            network.Observer?.OnSent(transport, Other!.Transport, body);
            at += length;
            if (isPlain || IsNeverResent(body))
            {
                continue;
            }

            var isLost = Strikes(faults.LossChance, FaultKind.MessageLost);
            var isOvertaken = !isLost && Strikes(faults.ReorderChance, FaultKind.MessageReordered);
            if (isLost || isOvertaken)
            {
                SendPlain(bytes[start..(at - length)]);
                start = at;
            }

            if (isOvertaken || (!isLost && Strikes(faults.DuplicateChance, FaultKind.MessageDuplicated)))
            {
                Other!.Schedule(new Parcel(frame.ToArray(), null, InOrder: false));
            }
        }

        SendPlain(bytes[start..]);
        bool Strikes(double chance, FaultKind kind)
        {
            if (!random.Chance(chance))
            {
                return false;
            }

            network.Count(kind);
            return true;
        }
    }

    private void SendPlain(ReadOnlySpan<byte> bytes)
    {
        var step = network.LinkOf(transport.Host, Other!.Transport.Host).Megabits == 0 ? bytes.Length : PacketBytes;
        for (var at = 0; at < bytes.Length; at += step)
        {
            Other.Schedule(new Parcel(bytes[at..Math.Min(at + step, bytes.Length)].ToArray(), null));
        }
    }

    private void Schedule(Parcel parcel)
    {
        if (IsEnded)
        {
            return;
        }

        _bytesOnTheWay += parcel.Bytes.Length;
        var link = network.LinkOf(Other!.Transport.Host, transport.Host);
        if (link.IsShared || _unsent.Count > 0)
        {
            _unsent.Enqueue(parcel);
            if (_unsent.Count == 1)
            {
                TransmitNext();
            }

            return;
        }

        var sentAt = Math.Max(network.Events.Now, Other.Transport.Machine.SentAtUs);
        _transmittedUs = Math.Max(sentAt, _transmittedUs) + link.TransmitUs(parcel.Bytes.Length);
        Propagate(parcel, link);
    }

    // A connection has one packet at a time in the queue of a shared link.
    private void TransmitNext()
    {
        var (from, to) = (Other!.Transport.Host, transport.Host);
        network.Events.At(_transmittedUs = network.Transmit(from, to, _unsent.Peek().Bytes.Length), () =>
        {
            Propagate(_unsent.Dequeue(), network.LinkOf(from, to));
            if (_unsent.Count > 0 && !IsEnded)
            {
                TransmitNext();
            }
        });
    }

    private void Propagate(Parcel parcel, SimLink link)
    {
        var arrival = _transmittedUs + link.DelayUs + network.DrawDelay();
        if (network.Faults.DelayMeanUs > 1000)
        {
            network.Count(FaultKind.MessageDelayed);
        }

        if (parcel.InOrder)
        {
            arrival = _lastArrivalUs = Math.Max(arrival, _lastArrivalUs);
        }

        network.Events.At(arrival, () => Arrive(parcel));
    }

    private void Arrive(Parcel parcel)
    {
        if (IsEnded)
        {
            return;
        }

        if (_stalled.Count > 0 || IsStopped(parcel))
        {
            _stalled.Enqueue(parcel);
        }
        else
        {
            Hand(parcel);
        }
    }

    private void Hand(Parcel parcel)
    {
        if (IsEnded)
        {
            return;
        }

        _bytesOnTheWay -= parcel.Bytes.Length;
        if (parcel.End is { } why)
        {
            EndSoon(why);
            return;
        }

        if (!parcel.InOrder && _receivedCount > 0)
        {
            // A frame cannot arrive in the middle of another, so it is lost.
            return;
        }

        transport.Machine.Hears(Other!.Transport.Host);
        transport.Tell(() => Offer(parcel.Bytes));
    }

    // Parsers must handle a split at any byte, so some data arrives in two pieces.
    private void Offer(byte[] bytes)
    {
        var cut = network.Random.Chance(0.1) ? network.Random.Below(bytes.Length + 1) : bytes.Length;
        OfferPiece(bytes.AsSpan(0, cut));
        if (cut < bytes.Length)
        {
            OfferPiece(bytes.AsSpan(cut));
        }
    }

    private void OfferPiece(ReadOnlySpan<byte> piece)
    {
        if (IsEnded || Handler is null)
        {
            return;
        }

        if (_receivedCount == 0)
        {
            Keep(piece[Deliver(piece)..]);
            return;
        }

        Keep(piece);
        var used = Deliver(_received.AsSpan(0, _receivedCount));
        _received.AsSpan(used, _receivedCount - used).CopyTo(_received);
        _receivedCount -= used;
    }

    private int Deliver(ReadOnlySpan<byte> bytes)
    {
        var used = Handler!.Received(bytes);

        // A handler that closes the connection may have ignored some of the frames.
        for (var at = 0; at < used && !IsEnded && network.Observer is { } observer;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(bytes[at..]);
            observer.OnReceived(Other!.Transport, transport, bytes.Slice(at + EnvelopeBytes, length));
            at += EnvelopeBytes + length;
        }

        return used;
    }

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        if (_received.Length < _receivedCount + bytes.Length)
        {
            Array.Resize(ref _received, Math.Max(_receivedCount + bytes.Length, _received.Length * 2));
        }

        bytes.CopyTo(_received.AsSpan(_receivedCount));
        _receivedCount += bytes.Length;
    }

    // Data in flight. If End is not null, delivery closes the connection, with End as the reason.
    private readonly record struct Parcel(byte[] Bytes, string? End, bool InOrder = true);
}
