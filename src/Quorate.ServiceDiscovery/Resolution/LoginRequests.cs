using Microsoft.Extensions.ServiceDiscovery;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>Recognizes the requests of a credentials callback, which the first read may be waiting for.</summary>
/// <remarks>
/// The service discovery library resolves a URL outside the execution context of the request, and shares the result.
/// So these requests pass through it with a user name in the URL, which gives them a resolution of their own.
/// </remarks>
internal static class LoginRequests
{
    private const string User = "quorate-login";

    private static readonly AsyncLocal<bool> IsInScope = new();

    /// <summary>Marks the requests that the calling async method causes.</summary>
    public static void EnterScope() => IsInScope.Value = true;

    /// <summary>Marks the requests of the callback, whichever call of the client needs the login first.</summary>
    public static void Configure(QuorateClientSettings settings)
    {
        if (settings.Credentials?.Callback is { } callback)
        {
            settings.Credentials = ClientCredentials.FromCallback(async cancellationToken =>
            {
                EnterScope();
                return await callback(cancellationToken).ConfigureAwait(false);
            });
        }
    }

    /// <summary>Adds the user name before each handler of the library, and removes it before any other.</summary>
    public static void AddHandlers(IList<DelegatingHandler> handlers)
    {
        var library = typeof(ServiceEndpointResolver).Assembly;
        foreach (var resolver in handlers.Where(one => one.GetType().Assembly == library).ToArray())
        {
            handlers.Insert(handlers.IndexOf(resolver), new UserReplacer("", User));
            handlers.Insert(handlers.IndexOf(resolver) + 1, new UserReplacer(User, ""));
        }
    }

    public static bool IsMarked(Uri? url) => url?.UserInfo == User;

    private sealed class UserReplacer(string from, string to) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (!IsInScope.Value || request.RequestUri is not { IsAbsoluteUri: true } url || url.UserInfo != from)
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }

            request.RequestUri = new UriBuilder(url) { UserName = to }.Uri;
            try
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                request.RequestUri = url;
            }
        }
    }
}
