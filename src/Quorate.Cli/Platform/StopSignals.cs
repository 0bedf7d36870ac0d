using System.Runtime.InteropServices;

namespace Quorate.Cli.Platform;

/// <summary>Invokes a callback on SIGINT, SIGTERM and SIGHUP, instead of letting the process exit.</summary>
internal sealed class StopSignals : IDisposable
{
    // On Windows SIGQUIT is Ctrl-Break, the only signal that a supervisor can send to a single process group.
    private static readonly PosixSignal[] Signals = OperatingSystem.IsWindows()
        ? [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT]
        : [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];

    private readonly PosixSignalRegistration[] _registrations;
    private volatile string? _first;

    public StopSignals(Action stop) => _registrations =
    [
        .. Signals.Select(signal => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            _first ??= $"{signal}";
            stop();
        })),
    ];

    /// <summary>The name of the first signal received, such as <c>SIGTERM</c>; null if there was none.</summary>
    public string? First => _first;

    public void Dispose()
    {
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }
    }
}
