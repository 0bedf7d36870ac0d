using Grpc.Core;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>The counters of one gRPC method, across all transports. Thread-safe.</summary>
/// <param name="fullName">The full method name, such as <c>/etcdserverpb.KV/Put</c>.</param>
/// <param name="type">Whether the method is unary or streaming.</param>
internal sealed class MethodStats(string fullName, MethodType type)
{
    private readonly long[] _byCode = new long[(int)StatusCode.Unauthenticated + 1];
    private long _started;
    private (long Messages, long Bytes) _received;
    private (long Messages, long Bytes) _sent;

    /// <summary>The service name, such as <c>etcdserverpb.KV</c>.</summary>
    public string Service { get; } = fullName.Split('/')[1];

    /// <summary>The method name, such as <c>Put</c>.</summary>
    public string Name { get; } = fullName.Split('/')[2];

    public MethodType Type => type;

    /// <summary>The number of calls started.</summary>
    public long Started => Volatile.Read(ref _started);

    /// <summary>
    /// The number of calls in progress. The count of finished calls is read before the count of started calls, so a
    /// concurrent call cannot make the difference negative.
    /// </summary>
    public long UnderWay => -_byCode.Sum() + Started;

    public (long Messages, long Bytes) Received => _received;

    public (long Messages, long Bytes) Sent => _sent;

    /// <summary>The latency of successful calls.</summary>
    public Durations Successes { get; } = new();

    /// <summary>The latency of failed calls.</summary>
    public Durations Failures { get; } = new();

    /// <summary>The number of calls that ended with a status code.</summary>
    public long EndedWith(StatusCode code) => Volatile.Read(ref _byCode[(int)code]);

    /// <summary>Records the start of a call.</summary>
    public void Begin() => Interlocked.Increment(ref _started);

    /// <summary>Records a request message.</summary>
    public void Receive(int bytes) => Add(ref _received, bytes);

    /// <summary>Records a response message.</summary>
    public void Send(int bytes) => Add(ref _sent, bytes);

    /// <summary>Records the end of a call.</summary>
    public void End(StatusCode code, TimeSpan elapsed)
    {
        Interlocked.Increment(ref _byCode[(int)code]);
        (code == StatusCode.OK ? Successes : Failures).Add(elapsed);
    }

    private static void Add(ref (long Messages, long Bytes) sum, int bytes)
    {
        Interlocked.Increment(ref sum.Messages);
        Interlocked.Add(ref sum.Bytes, bytes);
    }
}
