namespace Quorate.Client;

/// <summary>A revoke or a delete that is retried until it succeeds or the client is disposed.</summary>
/// <param name="subject">What is released, for error messages.</param>
/// <param name="attempt">One attempt. It must be safe to repeat.</param>
/// <param name="onFailed">Reports a failure that is not thrown.</param>
/// <param name="supervisor">Reports unexpected exceptions.</param>
/// <param name="closed">Signals that the client is disposed.</param>
internal sealed class Release(
    string subject, Func<CancellationToken, Task> attempt, Action<QuorateException> onFailed, Supervisor supervisor,
    CancellationToken closed)
{
    private readonly Lock _gate = new();
    private Task<QuorateException?>? _current;

    /// <summary>Starts the release if necessary, and throws if its current attempt fails.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (await Start(out _).WaitAsync(cancellationToken).ConfigureAwait(false) is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>
    /// Runs the release without throwing, for <c>DisposeAsync</c>. If this call starts the release and the attempt
    /// fails, the error is passed to <c>onFailed</c>.
    /// </summary>
    public async ValueTask RunOrReportAsync()
    {
        if (await Start(out var isFirst).ConfigureAwait(false) is { } failure && isFirst)
        {
            onFailed(failure);
        }
    }

    private Task<QuorateException?> Start(out bool isFirst)
    {
        lock (_gate)
        {
            isFirst = _current is null;
            return _current ??= AttemptAsync(TimeSpan.Zero);
        }
    }

    private async Task<QuorateException?> AttemptAsync(TimeSpan delay)
    {
        try
        {
            // Yield even if the delay is zero, so that the caller can first assign this task to _current. A failed
            // attempt assigns its retry to _current, and the caller's assignment must not overwrite that retry.
            await Task.Delay(delay, closed).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await attempt(closed).ConfigureAwait(false);
            return null;
        }
        catch (QuorateException error)
        {
            if (Outage.IsTransient(error))
            {
                lock (_gate)
                {
                    _current = AttemptAsync(Outage.RetryDelay);
                }
            }

            return new QuorateException(error.Reason, Describe(error.Message), error)
            {
                ServerMessage = error.ServerMessage,
                Endpoint = error.Endpoint,
            };
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            return new QuorateException(QuorateErrorReason.Unreachable, Describe("the client is disposed"), error);
        }
        catch (Exception error)
        {
            supervisor.Report("release", error);
            return new QuorateException(QuorateErrorReason.Internal, Describe(error.Message), error);
        }
    }

    private string Describe(string cause) =>
        $"failed to release {subject}, which may remain until its TTL expires: {cause}";
}
