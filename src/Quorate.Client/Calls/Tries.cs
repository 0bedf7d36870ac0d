using System.Diagnostics;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Calls;

/// <summary>What was tried in vain for one call, and whether and where it is tried again.</summary>
/// <param name="endpoints">Where it can be.</param>
/// <param name="options">For how long.</param>
/// <param name="isHarmlessTwice">Whether nothing is wrong if it is done more than once.</param>
/// <param name="startedAt">When the call began.</param>
internal sealed class Tries(EndpointPool endpoints, QuorateClientOptions options, bool isHarmlessTwice, long startedAt)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private TimeSpan _pause = TimeSpan.FromMilliseconds(50);
    private QuorateException? _told;
    private int _count;
    private int _tlsFaultsInRow;

    private TimeSpan Elapsed => Stopwatch.GetElapsedTime(startedAt);

    /// <summary>
    /// Where to ask next. Every endpoint gets a try; after that there are pauses, so that a leader can be elected.
    /// </summary>
    /// <exception cref="QuorateException">The call is over.</exception>
    public async ValueTask<Endpoint> AfterAsync(
        ICallFault fault, Endpoint failed, CancellationToken cancellationToken)
    {
        // A probe must not delay a call that can simply move on to an untried endpoint.
        var mayProbe = !isHarmlessTwice || _count + 1 >= endpoints.Count;
        fault = await failed.ExplainAsync(fault, mayProbe, cancellationToken).ConfigureAwait(false);
        _tlsFaultsInRow = fault is TlsFault ? _tlsFaultsInRow + 1 : 0;

        // Also for a call that ends here: the next one must not go where nobody answers.
        var next = fault.MayPass || !fault.IsNotDone ? endpoints.After(failed) : failed;
        if (!fault.IsNotDone && !isHarmlessTwice)
        {
            endpoints.Logger.OutcomeUnknown(failed.Name, fault.Reason);
            throw fault.ToUnknownOutcome(failed);
        }

        if (!fault.MayPass)
        {
            throw fault.ToException(failed);
        }

        // A member that says what is wrong tells more than a port at which nobody answers.
        _told = _told is null || fault.ServerMessage is not null ? fault.ToException(failed)
            : _count < endpoints.Count ? Combine(_told, fault.ToException(failed))
            : _told;
        _count++;

        // Waiting does not fix a certificate or a scheme.
        if (_tlsFaultsInRow == endpoints.Count)
        {
            throw _told.Reason == QuorateErrorReason.TlsHandshakeFailed ? _told : fault.ToException(failed);
        }

        if (_count % endpoints.Count == 0)
        {
            if (Elapsed + _pause >= options.LeaderTimeout)
            {
                throw _told;
            }

            await Task.Delay(_pause, cancellationToken).ConfigureAwait(false);
            _pause = _pause < PauseMax / 2 ? 2 * _pause : PauseMax;
        }

        return Elapsed < options.CallTimeout ? next : throw _told;
    }

    // When no endpoint can be reached, the error names all of them. A TLS failure says more than a closed port.
    private static QuorateException Combine(QuorateException first, QuorateException next)
    {
        var main = next.Reason == QuorateErrorReason.TlsHandshakeFailed && first.Reason != next.Reason ? next : first;
        return IsNotConnected(first) && IsNotConnected(next)
            ? new(main.Reason, $"{first.Message}; {next.Message}", main.InnerException)
            {
                Endpoint = main.Endpoint,
                Details = main.Details,
            }
            : first;
    }

    private static bool IsNotConnected(QuorateException error) => error.ServerMessage is null
        && error.Reason is QuorateErrorReason.Unreachable or QuorateErrorReason.TlsHandshakeFailed;
}
