using Grpc.Core;
using Quorate.Protocol;
using Lock = System.Threading.Lock;

namespace Quorate.Client.Calls;

/// <summary>
/// The client's credentials and its current token, which is valid at every member. The session logs in on demand, and
/// concurrent calls to the same endpoint share one login request.
/// </summary>
internal sealed class Session(ClientCredentials credentials, QuorateClientOptions options)
{
    /// <summary>
    /// The maximum number of times that one call logs in again. Each change to users or roles invalidates every JWT, so
    /// a burst of changes can require several logins.
    /// </summary>
    public const int RefreshesMax = 10;

    private static readonly TimeSpan RefreshDelayStep = TimeSpan.FromMilliseconds(25);

    private readonly Lock _gate = new();
    private readonly Dictionary<Endpoint, Task<Login>> _pending = [];
    private Login? _current = IsFixedToken(credentials) ? new Login(credentials.Secret) : null;
    private volatile string? _token = IsFixedToken(credentials) ? credentials.Secret : null;
    private volatile Login? _basic = credentials.User is null ? null : Login.Basic(credentials);

    /// <summary>
    /// A login that sends the latest password with each call, used when no token can be issued. Null if there is no
    /// password.
    /// </summary>
    public Login? Basic => _basic;

    /// <summary>Whether the credentials come from a callback, so that a rejected password may be replaced.</summary>
    public bool IsRotating => credentials.Callback is not null;

    public static Session? Of(QuorateClientOptions options) =>
        options.Credentials is { } credentials ? new Session(credentials, options) : null;

    /// <summary>The delay before a call is retried with a new token. The first retry is immediate.</summary>
    public static TimeSpan DelayAfter(int refreshes) => refreshes * RefreshDelayStep;

    /// <summary>Waits for <see cref="DelayAfter"/>.</summary>
    public static Task DelayAsync(int refreshes, CancellationToken cancellationToken) =>
        Task.Delay(DelayAfter(refreshes), cancellationToken);

    /// <summary>
    /// Returns a copy of the headers with the latest token. Even a rejected token is sent, because a call without one
    /// would run as the user named in the client certificate.
    /// </summary>
    public Metadata AddToken(Metadata headers) => _token is { } token ? [.. headers, new("token", token)] : headers;

    /// <summary>Returns the current login, logging in at the endpoint if there is none.</summary>
    /// <exception cref="RpcException">The login failed, or did not finish by the deadline.</exception>
    public ValueTask<Login> GetAsync(Endpoint endpoint, DateTime deadline, CancellationToken cancellationToken) =>
        Volatile.Read(ref _current) is { } login ? new(login) : WaitAsync(endpoint, deadline, cancellationToken);

    /// <summary>Discards a login that a member has rejected, and returns whether to repeat the call.</summary>
    /// <param name="used">The login that was current when the call was made.</param>
    /// <param name="reason">Why the call failed.</param>
    /// <param name="refreshes">How many times the call has already been retried with a new login.</param>
    public bool TryRefresh(Login? used, QuorateErrorReason reason, int refreshes)
    {
        // A login returns no token while authentication is disabled. If it has been enabled since, the call ran as the
        // client certificate's user and may fail with "permission denied". Log in again in that case too.
        var isStale = reason == QuorateErrorReason.Unauthenticated
            || (reason == QuorateErrorReason.PermissionDenied && used is { Token: null } && refreshes == 0);
        if (!isStale)
        {
            return false;
        }

        // A fixed token, or a password that is sent with each call, would be the same after another login.
        var isRenewable = used is { IsBasic: false } && !IsFixedToken(credentials);
        if (!isRenewable || refreshes >= RefreshesMax)
        {
            return false;
        }

        Interlocked.CompareExchange(ref _current, null, used);
        return true;
    }

    private async ValueTask<Login> WaitAsync(Endpoint endpoint, DateTime deadline, CancellationToken cancellationToken)
    {
        Task<Login>? pending;
        lock (_gate)
        {
            // Another call may have finished logging in since GetAsync checked.
            if (_current is { } login)
            {
                return login;
            }

            if (!_pending.TryGetValue(endpoint, out pending))
            {
                pending = Task.Run(() => LogInAsync(endpoint), CancellationToken.None);
                _pending[endpoint] = pending;
            }
        }

        try
        {
            var left = deadline - DateTime.UtcNow;
            return await pending.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw CallFault.DeadlineExceeded();
        }
    }

    private static bool IsFixedToken(ClientCredentials credentials) => credentials is { User: null, Callback: null };

    private async Task<ClientCredentials> ResolveCredentialsAsync()
    {
        if (credentials.Callback is not { } callback)
        {
            return credentials;
        }

        using var limit = new CancellationTokenSource(options.CallTimeout);
        var token = limit.Token;
        try
        {
            // Stop waiting at the timeout even if the credentials callback hangs, or it would block all later logins.
            var actual = await Task.Run(() => callback(token).AsTask(), token).WaitAsync(token).ConfigureAwait(false);
            return actual is { Callback: null }
                ? actual
                : throw new InvalidOperationException("it must return a password or a token");
        }
        catch (Exception error)
        {
            throw CallFault.CallbackFailed(error);
        }
    }

    // The login takes no cancellation token, because several callers may be waiting for the same login.
    private async Task<Login> LogInAsync(Endpoint endpoint)
    {
        Login? login = null;
        try
        {
            var actual = await ResolveCredentialsAsync().ConfigureAwait(false);
            if (IsFixedToken(actual))
            {
                login = new Login(actual.Secret);
                return login;
            }

            _basic = Login.Basic(actual);
            var request = new AuthenticateRequest { Name = actual.User, Password = actual.Secret };
            var limits = new CallOptions(Caller.LeaderNeeded, DateTime.UtcNow + options.CallTimeout);
            var response = await endpoint.Login.AuthenticateAsync(request, limits).ResponseAsync.ConfigureAwait(false);
            login = new Login(response.Token);
            return login;
        }
        catch (RpcException cause)
            when (CallFault.Of(cause).Reason is QuorateErrorReason.AuthNotEnabled or QuorateErrorReason.Unsupported)
        {
            // The server does not use authentication, so calls carry no token.
            login = new Login(token: null);
            return login;
        }
        catch (RpcException cause) when (CallFault.Of(cause) is { IsByQuorate: true, IsTransient: true } fault
            && fault.Reason is QuorateErrorReason.NoLeader or QuorateErrorReason.Refused)
        {
            // Fall back to sending the password with each call. No token can be issued without a leader, or by a
            // learner (Refused), but status requests, stale reads and snapshots must still work.
            login = _basic!;
            return login;
        }
        finally
        {
            lock (_gate)
            {
                _pending.Remove(endpoint);
                if (login is { IsBasic: false })
                {
                    _token = login.Token;
                    Volatile.Write(ref _current, login);
                }
                else if (login is { IsBasic: true } && _current is null)
                {
                    // The fallback does not become the current login, so the next call asks for a token again.
                    _token = login.Token;
                }
            }
        }
    }
}
