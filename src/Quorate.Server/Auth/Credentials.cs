using System.Net;
using System.Text;

namespace Quorate.Server;

/// <summary>What a request claims about its sender, and where it comes from. It is not checked yet.</summary>
/// <param name="Address">The remote address; null for a caller in this process.</param>
internal sealed record Credentials(IPAddress? Address)
{
    /// <summary>
    /// The header that a member adds when it forwards a client's request. It identifies the client, either by the user
    /// name in its certificate or by its address.
    /// </summary>
    public const string ForwardedHeader = "quorate-forwarded";

    private const string BasicScheme = "Basic ", BearerScheme = "Bearer ", NoUser = "-", UserPrefix = "user=";
    private const string AddressPrefix = "for=";

    /// <summary>Whether a web page sent the request, other than the node's own dashboard.</summary>
    public bool IsWebPage { get; private init; }

    /// <summary>
    /// Whether the request uses etcd's API, where admin calls are open to every host while auth is off.
    /// </summary>
    public bool IsEtcdClient { get; init; }

    /// <summary>The token, without its scheme.</summary>
    public string? Token { get; private init; }

    /// <summary>The encoded user and password of HTTP basic authentication.</summary>
    public string? Basic { get; private init; }

    /// <summary>The verified certificate of the connection.</summary>
    public VerifiedCertificate? Presented { get; init; }

    /// <summary>
    /// Whether the certificate in <see cref="Presented"/> is used only for the audit log, not for authentication.
    /// </summary>
    public bool IgnoresCertificate { get; init; }

    /// <summary>
    /// The value of <see cref="ForwardedHeader"/>. It is unverified: any client can send this header.
    /// </summary>
    public string? Forwarded { get; private init; }

    /// <summary>The client address claimed in <see cref="Forwarded"/>. It is not verified.</summary>
    public IPAddress? ForwardedFor => IPAddress.TryParse(After(AddressPrefix, Forwarded), out var given) ? given : null;

    /// <summary>
    /// The verified certificate identity of the original caller. For a forwarded request, this is the user named in the
    /// forwarding header, which is trusted only if a member sent it. It is never the forwarding node's own identity.
    /// </summary>
    public VerifiedCertificate? Certificate => IgnoresCertificate ? null
        : Forwarded is null ? Presented
        : Presented is { IsPeer: true } peer && After(UserPrefix, Forwarded) is { } user
            ? new VerifiedCertificate(peer.IsMember ? Uri.UnescapeDataString(user) : null, IsPeer: false)
            : null;

    /// <summary>The user claimed in basic credentials or in <see cref="Forwarded"/>. It is not verified.</summary>
    public string? ClaimedUser => TryGetPassword(out var name, out _) ? name
        : After(UserPrefix, Forwarded) is { } user ? Uri.UnescapeDataString(user)
        : null;

    /// <summary>Reads the credentials of a request.</summary>
    /// <param name="address">The remote address; null for a caller in this process.</param>
    /// <param name="certificate">The certificate of the connection.</param>
    /// <param name="authorization">A token, with or without <c>Bearer</c>, or basic credentials.</param>
    /// <param name="forwarded">The value of <see cref="ForwardedHeader"/>.</param>
    public static Credentials Of(
        IPAddress? address, VerifiedCertificate? certificate, string? authorization, string? forwarded = null)
    {
        var basic = After(BasicScheme, authorization);
        return new Credentials(address)
        {
            Basic = basic,
            Token = basic is null && authorization is { Length: > 0 }
                ? After(BearerScheme, authorization) ?? authorization
                : null,
            Presented = certificate,
            Forwarded = forwarded,
        };
    }

    /// <summary>
    /// Returns the credentials for a request from a web page, which may authenticate only with a token. Passwords and
    /// certificates are ignored, because browsers attach them even to requests that another site triggers.
    /// </summary>
    /// <param name="isDashboard">Whether the page is known to be this node's dashboard.</param>
    public Credentials FromWebPage(bool isDashboard = false) =>
        new(Address) { IsWebPage = !isDashboard, Token = Token, Presented = Presented, IgnoresCertificate = true };

    /// <summary>The headers that carry these credentials to another member.</summary>
    public IEnumerable<(string Name, string Value)> ToForwardedHeaders()
    {
        yield return (
            ForwardedHeader,
            Certificate?.CommonName is { } user ? UserPrefix + Uri.EscapeDataString(user)
            : Address is null ? NoUser
            : AddressPrefix + Address);
        if ((Token is null ? Basic : Token) is { } secret && Ascii.IsValid(secret) && !secret.Any(char.IsControl))
        {
            yield return ("authorization", (Token is null ? BasicScheme : BearerScheme) + secret);
        }
    }

    /// <summary>Decodes <see cref="Basic"/>; false if it is missing or malformed.</summary>
    public bool TryGetPassword(out string user, out string password)
    {
        var bytes = new byte[Basic?.Length ?? 0];
        var parts = Basic is not null && Convert.TryFromBase64String(Basic, bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2)
            : [];
        (user, password) = parts is [var name, var secret] ? (name, secret) : ("", "");
        return parts.Length == 2;
    }

    /// <summary>Returns only the source address, so that no secret can reach a log.</summary>
    public override string ToString() => Address is null ? "in-process" : PeerAddress.HostOf(Address);

    private static string? After(string prefix, string? text) =>
        text is not null && text.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? text[prefix.Length..] : null;
}
