using System.Net;
using System.Text;
using System.Text.Json;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Sends <c>POST /join</c> with a name and a peer address; see docs/reference/cluster.md.</summary>
internal sealed class JoinCall(OutgoingConnections outgoing, JoinOptions options)
{
    private const int ResponseBytesMax = 64 * 1024;
    private const int RedirectsMax = 5;
    private const string Unreachable = "unreachable";

    private const string HowToAuthenticate =
        "start this node with --join-user root and --join-password-file, or with a peer certificate and an https:// "
        + "address in --join";

    private const string CheckCredentials = "check the password of --join-user, and that the user has the root role";

    /// <summary>Sends the request to a member's client URL, and follows redirects to the leader.</summary>
    public async Task<JoinResponse> AskAsync(string url, string name, string address, CancellationToken stopping)
    {
        var (body, path) = (BodyOf(name, address), "/join");
        for (var redirects = 0; redirects <= RedirectsMax; redirects++)
        {
            var (answer, location) = await PostAsync(url, path, body, stopping);
            if (location is null)
            {
                return answer;
            }

            // Follow redirects only over TCP, and never from TLS to plaintext: the request may carry a password.
            if (!NodeUrl.UsesTcp(location) || (NodeUrl.UsesTls(url) && !NodeUrl.UsesTls(location)))
            {
                return new JoinResponse(
                    JoinResponseKind.Rejected, $"a redirect to {location} is unsafe, and was ignored");
            }

            (url, path) = (location, "");
        }

        return new JoinResponse(JoinResponseKind.NotYet, "the request was redirected too often");
    }

    /// <summary>Classifies a response.</summary>
    internal static JoinResponse Classify(HttpStatusCode status, ReadOnlySpan<byte> body)
    {
        if (status == HttpStatusCode.OK)
        {
            return new JoinResponse(JoinResponseKind.Accepted, "yes");
        }

        var (message, rejection, isRetryable) = Read(body);
        var words = message.Length > 0 ? message
            : body.IndexOf("to an HTTPS server"u8) >= 0 ? "that port requires TLS; use an https:// address in --join"
            : $"HTTP status {(int)status}";
        var kind = rejection == Unreachable ? JoinResponseKind.Unreachable
            : isRetryable || (int)status >= 500 ? JoinResponseKind.NotYet
            : JoinResponseKind.Rejected;
        return new JoinResponse(kind, words);
    }

    private async Task<(JoinResponse Answer, string? Location)> PostAsync(
        string url, string path, byte[] body, CancellationToken stopping)
    {
        using var connection = outgoing.Open(url, options.RequestTimeout, ResponseBytesMax);
        if (connection is null)
        {
            return (new JoinResponse(JoinResponseKind.Rejected, $"cannot connect to {url}") { IsSilent = true }, null);
        }

        using var request = new HttpRequestMessage(HttpMethod.Post, connection.UriOf(path));
        request.Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } };
        request.Headers.Authorization = options.Credentials is { } user
            ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}")))
            : null;
        try
        {
            await connection.ResolveAsync(stopping);
            using var response = await connection.SendAsync(request, stopping);
            var answer = Classify(response.StatusCode, await response.Content.ReadAsByteArrayAsync(stopping));
            return response.StatusCode switch
            {
                HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect
                    when Uri.TryCreate(request.RequestUri, response.Headers.Location, out var location) =>
                    (answer, location.AbsoluteUri),
                HttpStatusCode.Unauthorized when options.Credentials is null =>
                    (Denied(answer, HowToAuthenticate), null),
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden when options.Credentials is not null =>
                    (Denied(answer, CheckCredentials), null),
                _ => (answer, null),
            };
        }
        catch (HttpRequestException fault)
        {
            var cause = connection.Explain(fault) ?? $"no response ({fault.Message})";
            return (new JoinResponse(JoinResponseKind.NotYet, cause) { IsSilent = true }, null);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return (new JoinResponse(JoinResponseKind.NotYet, "the request timed out") { IsSilent = true }, null);
        }
    }

    private static JoinResponse Denied(JoinResponse answer, string advice) =>
        new(JoinResponseKind.Rejected, $"{answer.Words}; {advice}");

    private static byte[] BodyOf(string name, string address)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteString("id"u8, name);
            json.WriteString("addr"u8, address);
            json.WriteEndObject();
        }

        return bytes.ToArray();
    }

    // Parses an error body. Any other content yields empty fields, because the server may not be a Quorate node.
    private static (string Message, string Failure, bool IsRetryable) Read(ReadOnlySpan<byte> body)
    {
        try
        {
            var reader = new Utf8JsonReader(body);
            using var answer = JsonDocument.ParseValue(ref reader);
            return answer.RootElement.ValueKind == JsonValueKind.Object
                ? (Text(answer, "message"), Text(answer, "refusal"), Flag(answer, "retryable"))
                : ("", "", false);
        }
        catch (JsonException)
        {
            return ("", "", false);
        }
    }

    private static string Text(JsonDocument answer, string field) =>
        answer.RootElement.TryGetProperty(field, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString() ?? ""
            : "";

    private static bool Flag(JsonDocument answer, string field) =>
        answer.RootElement.TryGetProperty(field, out var value) && value.ValueKind == JsonValueKind.True;
}
