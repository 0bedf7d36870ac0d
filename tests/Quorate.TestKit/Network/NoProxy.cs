using System.Net;
using System.Runtime.CompilerServices;

namespace Quorate.TestKit;

/// <summary>
/// Keeps requests for test servers away from the machine's proxy. Each project that uses the kit compiles this file,
/// so that it runs before their first request.
/// </summary>
internal static class NoProxy
{
    [ModuleInitializer]
    internal static void Apply()
    {
        HttpClient.DefaultProxy = new WebProxy();

        // A child process may need the proxy to restore packages.
        var hosts = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        if (hosts != "*")
        {
            Environment.SetEnvironmentVariable("no_proxy", $"localhost,127.0.0.1,::1,{hosts}".TrimEnd(','));
        }
    }
}
