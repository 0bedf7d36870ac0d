using System.Net.Sockets;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>
/// Logs the exceptions that no code has caught. The runtime ends the process after one on a thread, and would ignore
/// one in a task that nothing awaits.
/// </summary>
internal sealed class UncaughtExceptions : IDisposable
{
    private readonly ILogger _logger;
    private readonly Action _flushLog;

    public UncaughtExceptions(ILogger logger, Action flushLog)
    {
        (_logger, _flushLog) = (logger, flushLog);
        AppDomain.CurrentDomain.UnhandledException += OnThreadFailed;
        TaskScheduler.UnobservedTaskException += OnTaskFailed;
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.UnhandledException -= OnThreadFailed;
        TaskScheduler.UnobservedTaskException -= OnTaskFailed;
    }

    private void OnThreadFailed(object sender, UnhandledExceptionEventArgs args)
    {
        _logger.MustStop((Exception)args.ExceptionObject);
        _flushLog();
    }

    private void OnTaskFailed(object? sender, UnobservedTaskExceptionEventArgs args)
    {
        // Network operations that were abandoned after a timeout or a disconnect are expected to fail.
        if (args.Exception.InnerException is { } fault and not (IOException or SocketException or HttpRequestException
            or RpcException or OperationCanceledException or ObjectDisposedException or TimeoutException))
        {
            _logger.TaskFailed(fault, fault.GetType().Name, fault.Message);
        }
    }
}
