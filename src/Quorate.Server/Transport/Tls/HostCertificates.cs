using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;

namespace Quorate.Server;

/// <summary>
/// Verifies the client certificates that a host application's own listeners have accepted. The host may accept any
/// certificate, so only one that passes this node's rules identifies a caller.
/// </summary>
internal sealed class HostCertificates(NodeTls tls)
{
    // Caches the result by certificate object, which all requests of one connection share.
    private readonly ConditionalWeakTable<X509Certificate2, Task<VerifiedCertificate?>> _verified = [];

    /// <summary>
    /// Verifies the request's client certificate, if any, and stores the result as the request's
    /// <see cref="VerifiedCertificate"/> feature.
    /// </summary>
    public async ValueTask IdentifyAsync(HttpContext http)
    {
        if (tls.RequestsCertificates && http.Connection.ClientCertificate is { } certificate)
        {
            var remote = new IPEndPoint(http.Connection.RemoteIpAddress ?? IPAddress.None, 0);
            http.Features.Set(await _verified.GetValue(certificate, key => Task.Run(() => VerifyAsync(key, remote))));
        }
    }

    // ASP.NET Core does not pass on the intermediates that the client sent, so they must be in the CA bundle.
    private async Task<VerifiedCertificate?> VerifyAsync(X509Certificate2 certificate, IPEndPoint remote)
    {
        tls.Client.Refresh();
        return (await tls.IdentifyAsync(new PresentedCertificate(certificate, []), remote, default)).Verified;
    }
}
