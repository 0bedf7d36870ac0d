using System.Net;

namespace Quorate.Server;

/// <summary>
/// Applies the process's proxy settings to other machines only, as Go does. .NET would also send a request for a
/// loopback address to the proxy, where that address means another machine.
/// </summary>
internal sealed class RemoteOnlyProxy : IWebProxy
{
    public ICredentials? Credentials
    {
        get => HttpClient.DefaultProxy.Credentials;
        set => throw new NotSupportedException();
    }

    public Uri? GetProxy(Uri destination)
    {
        if (destination.IsLoopback || HttpClient.DefaultProxy.GetProxy(destination) is not { } proxy)
        {
            return null;
        }

        // .NET quotes this URL in its errors. It takes the user and password from Credentials.
        return new UriBuilder(proxy) { UserName = "", Password = "" }.Uri;
    }

    public bool IsBypassed(Uri host) => host.IsLoopback || HttpClient.DefaultProxy.IsBypassed(host);
}
