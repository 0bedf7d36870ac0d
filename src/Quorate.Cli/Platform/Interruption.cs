namespace Quorate.Cli.Platform;

/// <summary>
/// Exposes stop signals such as Ctrl-C as a cancellation token, for commands that run until they are stopped or that
/// must clean up.
/// </summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly IDisposable _signals;

    public Interruption(CliContext context, CancellationToken cancellationToken)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _signals = context.OnStop(_source.Cancel);
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Whether the command has been interrupted.</summary>
    public bool HasCome => _source.IsCancellationRequested;

    public void Dispose()
    {
        _signals.Dispose();
        _source.Dispose();
    }
}
