using System.Text;

namespace Quorate.Load;

/// <summary>The simple HTTP API, with pipelined requests whose responses arrive in order.</summary>
internal sealed class HttpWire : IWire
{
    private readonly OutputBytes _output = new();
    private readonly Queue<(OperationKind Kind, long SentAt)> _inFlight = new();
    private readonly byte[] _putTail;
    private readonly byte[] _getTail;

    public HttpWire(string endpoint, LoadOptions options, byte[] value)
    {
        var headers = $"Host: {Endpoint.Bare(endpoint)}\r\n"
            + (options.Token is null ? "" : $"Authorization: Bearer {options.Token}\r\n");
        _putTail =
        [
            .. Encoding.ASCII.GetBytes(
                $" HTTP/1.1\r\n{headers}Content-Type: application/octet-stream\r\n"
                + $"Content-Length: {value.Length}\r\n\r\n"),
            .. value,
        ];
        var level = options.Level == "default" ? "" : $"?level={options.Level}";
        _getTail = Encoding.ASCII.GetBytes(
            $"{level} HTTP/1.1\r\n{headers}Accept: application/octet-stream\r\n\r\n");
    }

    public int InFlight => _inFlight.Count;

    public bool HasRoom => true;

    public ReadOnlyMemory<byte> Written => _output.Written;

    public void Clear() => _output.Clear();

    public void Write(Operation operation, long now)
    {
        var isPut = operation.Kind == OperationKind.Put;
        _output.Append(isPut ? "PUT /key/k"u8 : "GET /key/k"u8);
        _output.AppendDigits(operation.Key);
        _output.Append(isPut ? _putTail : _getTail);
        _inFlight.Enqueue((operation.Kind, now));
    }

    public bool TryRead(ReadOnlySpan<byte> received, out int consumed, out Answer answer)
    {
        answer = default;
        if (!HttpResponse.TryRead(received, out var status, out var body, out consumed))
        {
            return false;
        }

        if (!_inFlight.TryDequeue(out var request))
        {
            throw new InvalidDataException("an answer came to no request");
        }

        answer = Judge(request.Kind, status, body) with { Of = request.Kind, SentAt = request.SentAt };
        return true;
    }

    private static Answer Judge(OperationKind kind, int status, ReadOnlySpan<byte> body) => status switch
    {
        >= 200 and < 300 => new Answer(AnswerKind.Done, kind, 0),
        404 when kind == OperationKind.Get => new Answer(AnswerKind.Missing, kind, 0),
        _ => new Answer(
            status is 500 or 502 or 504 ? AnswerKind.Unknown : AnswerKind.Refused, kind, 0,
            $"{status} {CodeOf(body)}".TrimEnd()),
    };

    // Extracts the code from {"code":"no_leader",...}.
    private static string CodeOf(ReadOnlySpan<byte> body)
    {
        var mark = "\"code\":\""u8;
        var at = body.IndexOf(mark);
        if (at < 0)
        {
            return "";
        }

        var rest = body[(at + mark.Length)..];
        var end = rest.IndexOf((byte)'"');
        return end is >= 0 and < 64 ? Encoding.UTF8.GetString(rest[..end]) : "";
    }
}
