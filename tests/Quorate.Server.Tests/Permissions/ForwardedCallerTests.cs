using System.Net;

namespace Quorate.Server.Tests.Permissions;

/// <summary>
/// A forwarded request runs with the identity of the original caller, never that of the forwarding member.
/// </summary>
public sealed class ForwardedCallerTests
{
    private static readonly VerifiedCertificate Member = new("root", IsPeer: true) { IsMember = true };

    [Theory]
    [InlineData("token.1", "token.1", null)]
    [InlineData("Bearer token.1", "token.1", null)]
    [InlineData("Basic YTpi", null, "YTpi")]
    [InlineData(null, null, null)]
    public void Forwarded_request_keeps_the_callers_credentials_and_ignores_the_forwarders_certificate(
        string? sent, string? token, string? basic)
    {
        var arrived = Forward(Credentials.Of(IPAddress.Loopback, certificate: null, sent), Member);

        Assert.Equal((token, basic, null), (arrived.Token, arrived.Basic, arrived.Certificate));
    }

    [Theory]
    [InlineData(true, "zo\u00eb=1")]
    [InlineData(false, null)]
    public void Forwarded_certificate_identity_is_accepted_only_from_a_peer(bool isPeer, string? expected)
    {
        var original = Credentials.Of(IPAddress.Loopback, new("zo\u00eb=1", IsPeer: true), authorization: null);

        var arrived = Forward(original, Member with { IsPeer = isPeer });

        Assert.Equal(expected is null ? null : new VerifiedCertificate(expected, IsPeer: false), arrived.Certificate);
    }

    private static Credentials Forward(Credentials original, VerifiedCertificate through)
    {
        var headers = original.ToForwardedHeaders().ToDictionary();
        return Credentials.Of(
            IPAddress.Loopback, through, headers.GetValueOrDefault("authorization"),
            headers[Credentials.ForwardedHeader]);
    }
}
