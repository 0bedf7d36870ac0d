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

    private static readonly AsyncLocal<Scope?> Current = new();

    public static bool IsInScope => Current.Value is { IsActive: true };

    /// <summary>Marks the requests that the calling async method causes, until the result is disposed.</summary>
    public static IDisposable EnterScope() => Current.Value = new Scope();

    /// <summary>Marks the requests of the callback, whichever call of the client needs the login first.</summary>
    public static void Configure(QuorateClientSettings settings)
    {
        if (settings.Credentials?.Callback is { } callback)
        {
            settings.Credentials = ClientCredentials.FromCallback(async cancellationToken =>
            {
                using var scope = EnterScope();
                return await callback(cancellationToken).ConfigureAwait(false);
            });
        }
    }

    /// <summary>Adds the user name directly before a handler of the library, and removes it directly after.</summary>
    public static void AddHandlers(IList<DelegatingHandler> handlers, DelegatingHandler resolver)
    {
        var index = handlers.IndexOf(resolver);
        handlers.Insert(index, new UserReplacer(static url => IsInScope && url.UserInfo == "", User));

        // The scope may end while the URL is being resolved, so the removal does not depend on it.
        handlers.Insert(index + 2, new UserReplacer(IsMarked, ""));
    }

    public static bool IsMarked(Uri? url) => url?.UserInfo == User;

    // A task that the callback starts inherits this object, and so sees the end of the scope.
    private sealed class Scope : IDisposable
    {
        private volatile bool _isEnded;

        public bool IsActive => !_isEnded;

        public void Dispose() => _isEnded = true;
    }

    private sealed class UserReplacer(Func<Uri, bool> applies, string user) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri is not { IsAbsoluteUri: true } url || !applies(url))
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }

            request.RequestUri = new UriBuilder(url) { UserName = user }.Uri;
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
