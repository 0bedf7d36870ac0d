using System.Globalization;
using System.Text;
using Quorate.Node;

namespace Quorate.Server.Api.Http;

/// <summary>Handles HTTP clients that connect to the peer port by mistake.</summary>
internal static class StrayClients
{
    private const string Reason = "Misdirected Request";

    /// <summary>Builds a complete HTTP response that points to the client URLs.</summary>
    public static byte[] RespondAtPeerPort(MemberOptions settings)
    {
        var urls = settings.AdvertiseClientUrls;
        var body = ApiError.Of(new Failure(
            FailureCode.Misdirected,
            $"this is the Raft peer port of \"{settings.Name}\"; clients must use "
            + (urls.Count > 0 ? string.Join(", ", urls) : "the client port"))).ToJson();
        var head = string.Create(
            CultureInfo.InvariantCulture,
            $"HTTP/1.1 421 {Reason}\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\n"
            + $"Connection: close\r\n\r\n");
        return [.. Encoding.ASCII.GetBytes(head), .. body];
    }
}
