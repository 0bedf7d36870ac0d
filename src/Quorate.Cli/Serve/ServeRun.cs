using Microsoft.Extensions.Logging;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve.Logging;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Supervised;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>Runs one node. It exits with 0 after a graceful shutdown, or prints the error and exits with 1.</summary>
internal sealed class ServeRun(ServeSettings start, bool verbose, TextWriter error)
{
    private const string Category = "Quorate.Cli";
    private static readonly TimeSpan ErrorWriteTimeout = TimeSpan.FromSeconds(5);
    private ServeSettings _settings = start;

    /// <summary>The name of the running command, for messages.</summary>
    public string Command { get; init; } = "serve";

    /// <summary>
    /// An optional task, such as the shell, that runs alongside the node. When it completes, the node stops and its
    /// result becomes the exit code. It is cancelled when the node stops.
    /// </summary>
    public Func<QuorateServer, CancellationToken, Task<int>>? Guest { get; init; }

    /// <summary>The link to <c>quorate dev</c>, if that started this node.</summary>
    public SupervisorLink? Supervisor { get; init; }

    /// <inheritdoc cref="CliContext.Called"/>
    public string Called { get; init; } = ProgramName.Usual;

    private bool ShowsStacks => verbose || _settings.LogLevel <= LogLevel.Debug;

    public async Task<int> RunAsync(int? parentPid, CancellationToken cancellationToken)
    {
        InlineSockets.Prefer();
        using var console = LoggerFactory.Create(builder => builder.AddQuorateConsole(_settings, ShowsStacks));
        using var loggers = new QueuedLoggers(console);
        using var uncaught = new UncaughtExceptions(loggers.CreateLogger(Category), flushLog: () =>
        {
            loggers.Flush();
            console.Dispose();
        });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var signals = new StopSignals(stop.Cancel);
        var parentGone = parentPid is { } pid
            ? ParentWatch.WaitForEndAsync(pid, stop.Token)
            : Task.Delay(Timeout.Infinite, stop.Token);
        try
        {
            if (DirectoryChecks.FindUnconverted(_settings) is { } etcd)
            {
                error.WriteLine($"quorate {Command}: {new EtcdConversion(etcd, _settings, Called).Explain()}");
                return ExitCodes.Error;
            }

            _settings = _settings.Discovery is { } domain ? SrvStart.Resolve(_settings, domain) : _settings;
            _settings = DirectoryChecks.Check(_settings);
            using var traces = _settings.Traces is { } to
                ? TraceExport.Start(to, _settings.Name, loggers.CreateLogger(Category))
                : null;
            var server = await StartAsync(loggers, stop.Token);
            using var collector = IdleCollector.Start(
                server.Host, server.Services.Supervisor.TimersFor("idle garbage collection"));
            GarbageLimit.Watch(server.Host, server.MemoryLimitBytes);
            var guest = Guest?.Invoke(server, stop.Token);
            await Task.WhenAny(server.Stopped, guest ?? parentGone);
            if (guest is not null)
            {
                // Cancel the task that runs alongside the node, such as the shell, and let it finish its output.
                // WhenAny does not throw; the task's result is read below, after the node has stopped.
                await stop.CancelAsync();
                await Task.WhenAny(guest);
            }

            if (server.Stopped.Exception is { } failed)
            {
                // The node has failed, so its disk or state cannot be trusted. Exit without a graceful shutdown.
                return Reject(failed.InnerException ?? failed, loggers);
            }

            await server.StopAsync(guest is null ? AskerOf(signals, parentGone) : signals.First ?? "the shell");
            return guest is null or { IsCanceled: true } ? ExitCodes.Ok : await guest;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            loggers.CreateLogger(Category).StoppedEarly(AskerOf(signals, parentGone));
            return ExitCodes.Ok;
        }
        catch (Exception e)
        {
            // The server reports invalid options as a plain ArgumentException. Its subclasses indicate a bug.
            if (!CrashReport.IsExpected(e) && e.GetType() != typeof(ArgumentException))
            {
                loggers.CreateLogger(Category).MustStop(e);
            }

            return Reject(e, loggers);
        }
    }

    private async Task<QuorateServer> StartAsync(ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var logger = loggers.CreateLogger(Category);
        var port = _settings.KeepsClientPort ? KeptClientPort.Choose(_settings) : null;
        port?.ApplyTo(_settings.Node);
        if (Supervisor is not null)
        {
            _settings.Node.WrapTransport = Supervisor.Transport.Wrap;
            _settings.Node.DevDashboardUrl = Supervisor.DashboardUrl;
            _settings.Node.Observer = Supervisor.Observer;
        }

        LogStartup(logger);
        DropUnusedTls(_settings.Node, logger);
        var server = await QuorateServer.StartAsync(
            _settings.ToServerOptions(), _settings.ToMemberOptions(), loggers, meters: null, cancellationToken);
        if (port is not null)
        {
            await KeepAsync(port, server, logger);
        }

        _ = NotifySystemdAsync(server, logger);
        return server;
    }

    // Waiting for a quorum stops a rollout at the first broken member. Not waiting lets members start one at a time.
    private async Task NotifySystemdAsync(QuorateServer server, ILogger logger)
    {
        if (_settings.NotifiesOnQuorum != true || await server.WaitUntilReadyAsync())
        {
            SystemdNotifier.ReportReady(logger);
        }
    }

    private void LogStartup(ILogger logger)
    {
        logger.Starts(
            CliVersion.Line,
            Environment.ProcessId,
            _settings.Node.InMemory ? "memory" : Path.GetFullPath(_settings.DataDirectory),
            Addresses(_settings.Node.ListenClientUrls, _settings.Node.AdvertiseClientUrls),
            Addresses(_settings.Node.ListenPeerUrls, _settings.Node.AdvertisePeerUrls));
        foreach (var note in _settings.Notes)
        {
            logger.StartLineNote(note);
        }

        foreach (var warning in _settings.Warnings)
        {
            logger.SettingIgnored(warning);
        }

        if (_settings.Unused.Count > 0)
        {
            logger.WithoutEffect(string.Join(", ", _settings.Unused));
        }
    }

    // etcd reads its client TLS files only for a TLS listener, so templates often name files that do not exist.
    private static void DropUnusedTls(EmbeddedNodeOptions node, ILogger logger)
    {
        var tls = node.ClientTls;
        string?[] files = [tls.CertFile, tls.KeyFile, tls.TrustedCaFile, tls.CrlFile];
        if (!node.ListenClientUrls.Concat(node.ListenMetricsUrls).Concat(node.Join.Targets).Any(NodeUrl.UsesTls)
            && !tls.Faults(TlsRole.Client, []).Any()
            && Array.Find(files, static path => path is not null && !File.Exists(path)) is { } missing)
        {
            logger.SettingIgnored($"Serving clients without TLS: no client URL uses https, and {missing} is missing.");
            node.ClientTls = new TlsOptions();
        }
    }

    private static string Addresses(IReadOnlyList<string> listened, IReadOnlyList<string> advertised)
    {
        var here = string.Join(" and ", listened);
        return listened.SequenceEqual(advertised) ? here : $"{here} (advertised: {string.Join(" and ", advertised)})";
    }

    // Describes what triggered the shutdown, for the log. A stop request through the API appears as "the caller"; the
    // API logs the sender separately.
    private static string AskerOf(StopSignals signals, Task parentGone) =>
        signals.First ?? (parentGone.IsCompletedSuccessfully ? "the exit of the parent process" : "the caller");

    private static async Task KeepAsync(KeptClientPort port, QuorateServer server, ILogger logger)
    {
        var kept = false;
        try
        {
            port.Keep();
            kept = true;
        }
        finally
        {
            if (!kept)
            {
                await server.StopAsync();
            }
        }

        if (port.WhyMoved is { } why)
        {
            logger.ClientPortMoved(why);
        }

        logger.ClientPortKept(port.Port);
    }

    private int Reject(Exception fault, QueuedLoggers loggers)
    {
        var message = $"quorate {Command}: {LogText.OneLine(StartFault.Explain(fault, _settings))}";
        loggers.Flush();

        // A blocked stderr must not keep a failed node alive.
        Task.Factory.StartNew(
            () => error.WriteLine(ShowsStacks ? $"{message}{error.NewLine}{fault}" : message), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default).Wait(ErrorWriteTimeout);
        return ExitCodes.Error;
    }
}
