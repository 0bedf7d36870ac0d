using System.Net;

namespace Quorate.Server;

/// <summary>Hashes and checks passwords on the <see cref="HashingThreads"/>, and caches successful checks.</summary>
/// <param name="cost">The bcrypt cost of new hashes.</param>
/// <param name="waitMax">How long work may wait for a thread.</param>
/// <param name="time">The clock.</param>
internal sealed class PasswordChecker(int cost, TimeSpan waitMax, TimeProvider time)
{
    // For this long after a failed password check, password hashing yields the CPU to all other work.
    private static readonly TimeSpan Suspicion = TimeSpan.FromSeconds(2);

    private static readonly Failure Overloaded = new(
        FailureCode.TooManyRequests, "too many passwords are waiting to be checked; try again later");

    private readonly byte[] _decoy = Bcrypt.Decoy(cost);
    private readonly PasswordCache _cache = new(time);
    private long _failedAt;

    /// <summary>The bcrypt cost of new hashes.</summary>
    public int Cost => cost;

    /// <summary>Hashes a new password.</summary>
    public async ValueTask<Outcome<byte[]>> HashAsync(
        IPAddress? source, string user, string password, CancellationToken cancellationToken)
    {
        byte[] hash = [];
        var hasRun = await TryRunAsync(source, user, () => hash = Bcrypt.Hash(password, cost), cancellationToken);
        return hasRun ? hash : Overloaded;
    }

    /// <inheritdoc cref="PasswordCache.Accepts"/>
    public bool IsCached(IPAddress? source, string user, string password, ReadOnlySpan<byte> hash) =>
        _cache.Accepts(source, user, password, hash);

    /// <summary>Checks a password; null if it is correct.</summary>
    /// <param name="source">The client's address.</param>
    /// <param name="user">The name that the client gave.</param>
    /// <param name="password">The password that it gave.</param>
    /// <param name="hash">The stored hash. Without a valid one, the check fails after the usual time.</param>
    /// <param name="cancellationToken">Abandons the check.</param>
    public async ValueTask<Failure?> CheckAsync(
        IPAddress? source, string user, string password, ReadOnlyMemory<byte> hash, CancellationToken cancellationToken)
    {
        var isCorrect = IsCached(source, user, password, hash.Span);
        var isDecided = isCorrect
            || await TryRunAsync(source, user, () => isCorrect = Verify(user, password, hash.Span), cancellationToken);
        return !isDecided ? Overloaded : isCorrect ? null : AuthFailures.WrongPassword;
    }

    private async Task<bool> TryRunAsync(IPAddress? source, string user, Action work, CancellationToken callerGone)
    {
        using var timeout = new CancellationTokenSource(waitMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, callerGone);
        try
        {
            return await HashingThreads.TryRunAsync(source, user, work, HasFailedRecently, either.Token);
        }
        catch (OperationCanceledException) when (!callerGone.IsCancellationRequested)
        {
            return false;
        }
    }

    private bool HasFailedRecently() =>
        Volatile.Read(ref _failedAt) is not 0 and var failedAt && time.GetElapsedTime(failedAt) < Suspicion;

    private bool Verify(string user, string password, ReadOnlySpan<byte> hash)
    {
        // When many clients of one user connect at once, only the first needs bcrypt.
        if (_cache.Contains(user, password, hash))
        {
            return true;
        }

        var isValid = Bcrypt.CostOf(hash) is not null;
        if (!Bcrypt.Verify(password, isValid ? hash : _decoy) || !isValid)
        {
            Volatile.Write(ref _failedAt, time.GetTimestamp());
            return false;
        }

        _cache.Add(user, password, hash);
        return true;
    }
}
