using Quorate.Load;

namespace Quorate.Instructions;

/// <summary>A gRPC connection that sends a batch of requests in one write, and waits for all responses.</summary>
internal sealed class BatchClient(Stream stream, GrpcWire wire) : IDisposable
{
    public const int BatchSize = 64;

    private readonly byte[] _received = new byte[256 * 1024];
    private int _filled;

    public static async Task<BatchClient> ConnectAsync(LoadOptions options)
    {
        var (endpoint, value) = (options.Endpoints[0], new byte[options.ValueBytes]);
        new Random(1).NextBytes(value);
        using var timeout = new CancellationTokenSource(CountedCluster.Timeout);
        var stream = await new Dialer(options).ConnectAsync(endpoint, timeout.Token);
        return new BatchClient(stream, new GrpcWire(endpoint, options, value));
    }

    /// <summary>Returns the responses. Throws unless every request succeeds.</summary>
    public async Task<List<Answer>> SendAsync(IEnumerable<Operation> batch)
    {
        foreach (var operation in batch)
        {
            wire.Write(operation, now: 0);
            if (!wire.HasRoom)
            {
                throw new InvalidOperationException("HTTP/2 flow control does not allow a whole batch in one write.");
            }
        }

        using var timeout = new CancellationTokenSource(CountedCluster.Timeout);
        await stream.WriteAsync(wire.Written, timeout.Token);
        wire.Clear();
        List<Answer> responses = [];
        while (wire.InFlight > 0)
        {
            _filled += await stream.ReadAtLeastAsync(_received.AsMemory(_filled), 1, cancellationToken: timeout.Token);
            Parse(responses);
        }

        return responses;
    }

    public void Dispose() => stream.Dispose();

    private void Parse(List<Answer> responses)
    {
        var rest = _received.AsSpan(0, _filled);
        for (; wire.TryRead(rest, out var consumed, out var response); rest = rest[consumed..])
        {
            if (response.Kind == AnswerKind.Done)
            {
                responses.Add(response);
            }
            else if (response.Kind != AnswerKind.None)
            {
                throw new InvalidOperationException($"A {response.Of} failed: {response.Kind} {response.Code}");
            }
        }

        rest.CopyTo(_received);
        _filled = rest.Length;
    }
}
