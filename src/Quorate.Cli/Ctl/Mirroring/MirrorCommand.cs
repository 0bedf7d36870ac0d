using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary><c>quorate make-mirror DESTINATION</c>, with etcdctl's flags. Either side may be etcd.</summary>
internal sealed class MirrorCommand(CliContext context)
{
    private static readonly TimeSpan ElectionWait = TimeSpan.FromMinutes(1);

    private readonly Argument<string> _destination = new("DESTINATION")
    {
        Description = "The endpoints of the destination cluster, separated by commas.",
    };

    private readonly SecurityOptions _destinationSecurity = new(context, isDestination: true);

    private readonly Option<string> _prefix = new("--prefix") { Description = "The key prefix to mirror." };

    private readonly Option<string> _newPrefix = new("--dest-prefix")
    {
        Description = "Replace --prefix with this prefix in the destination.",
    };

    private readonly Option<bool> _noPrefix = new("--no-dest-prefix")
    {
        Description = "Remove --prefix from the keys in the destination.",
    };

    private readonly Option<long> _revision = NumberOption.Create(
        "--rev", "Skip the initial copy and mirror the changes from this revision on.");

    private readonly Option<long> _operations = NumberOption.Create(
        "--max-txn-ops",
        "The maximum number of operations in one transaction to the destination. By default, as many as it accepts.");

    private readonly Option<bool> _standby = new("--standby")
    {
        Description = "Keep the destination prefix equal to the source: delete other keys, and resume after failures.",
    };

    private readonly Option<bool> _verify = new("--verify")
    {
        Description = "Compare both sides without writing, and exit with 1 if they differ.",
    };

    private readonly Option<bool> _promote = new("--promote")
    {
        Description = "Put a standby into service: stop its mirror and delete its leased keys. Needs no source.",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description =
            "Let --standby overwrite a rejected or halted destination, or --promote accept an incomplete one.",
    };

    private readonly Option<bool> _yes = ConfirmationPrompt.Yes();

    private readonly Option<string> _metrics = new("--listen-metrics")
    {
        Description = "Serve the lag and other Prometheus metrics at http://IP:PORT/metrics.",
        HelpName = "IP:PORT",
    };

    public static Command Create(CliContext context)
    {
        var own = new MirrorCommand(context);
        var options = new ClientOptions(context, usualTimeout: "1m") { FailsOverEarly = true };
        var command = new Command("make-mirror", "Mirror keys to another cluster until Ctrl-C.")
        {
            own._destination, own._prefix, own._newPrefix, own._noPrefix, own._revision, own._operations,
            own._standby, own._verify, own._promote, own._force, own._yes, own._metrics,
        };
        own._destinationSecurity.AddTo(command);
        options.AddConnectionTo(command);
        ClientCommand.SetBody(command, options, context, own.RunAsync);
        return command;
    }

    private string? FindUsageError(ParseResult parsed)
    {
        var (standby, verify, promote) =
            (parsed.GetValue(_standby), parsed.GetValue(_verify), parsed.GetValue(_promote));
        return parsed.GetValue(_noPrefix) && parsed.GetValue(_newPrefix) is { Length: > 0 }
                ? "--dest-prefix and --no-dest-prefix cannot be combined"
            : verify && promote ? "--verify and --promote cannot be combined"
            : parsed.GetValue(_revision) != 0 && (standby || verify || promote)
                ? "--rev cannot be combined with --standby, --verify or --promote"
            : parsed.GetValue(_force) && !standby && !promote ? "--force needs --standby or --promote"
            : standby && parsed.GetValue(_operations) == 1 ? "--standby needs a --max-txn-ops of at least 2"
            : null;
    }

    private async Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        if (FindUsageError(parsed) is { } error)
        {
            throw CommandException.Usage(error);
        }

        var prefix = parsed.GetValue(_prefix) ?? "";
        var newPrefix = parsed.GetValue(_newPrefix) is { Length: > 0 } given ? given
            : parsed.GetValue(_noPrefix) ? ""
            : prefix;

        // --verify and --promote override --standby, so that they can be appended to the mirror's command line.
        var isStandby = parsed.GetValue(_standby) && !parsed.GetValue(_verify) && !parsed.GetValue(_promote);
        await using var source =
            new ClientCall(call.Options with { ElectionWait = isStandby ? TimeSpan.Zero : ElectionWait }, call.Context);
        await using var destination = source.AtOtherCluster(
            parsed.GetRequiredValue(_destination), _destinationSecurity.ReadTls(parsed),
            _destinationSecurity.ReadCredentials(parsed, mayPrompt: true));
        using var status = new MirrorStatus(call.Context);
        var pair = new MirrorPair(SideOf("source", source, prefix), SideOf("destination", destination, newPrefix));
        await (parsed.GetValue(_verify) ? new MirrorVerifier(pair, call.Context).RunAsync(cancellationToken)
            : parsed.GetValue(_promote) ? PromoteAsync(parsed, pair.Destination, cancellationToken)
            : MirrorAsync(parsed, pair, status, cancellationToken));
        return ExitCodes.Ok;

        MirrorSide SideOf(string name, ClientCall cluster, string keys) => new(
            cluster, ArgumentBytes.Of(keys), isStandby ? fault => status.OnRetry($"{name}: {Describe(fault)}") : null);

        static string Describe(QuorateException fault) =>
            fault.OutcomeIsUnknown ? $"{fault.Endpoint} did not confirm a write" : fault.Message;
    }

    private async Task PromoteAsync(ParseResult parsed, MirrorSide destination, CancellationToken cancellationToken)
    {
        var store = new StandbyStore(destination, operationsMax: 0);
        await store.PromoteAsync(parsed.GetValue(_force), cancellationToken);
        destination.Call.Context.Out.WriteLine(
            $"Promoted the standby at revision {store.Position!.Revision} of the source, and deleted its leased keys");
    }

    private async Task MirrorAsync(
        ParseResult parsed, MirrorPair pair, MirrorStatus status, CancellationToken cancellationToken)
    {
        var warnings = await pair.CheckPrefixesAsync(parsed.GetValue(_standby), cancellationToken);
        await ConfirmationPrompt.At(context)
            .WarnAsync(pair.Source.Call, warnings, parsed.GetValue(_yes), cancellationToken);
        context.FlushWarnings();
        using var listener = parsed.GetValue(_metrics) is { } address
            ? await new MetricsListener(status).StartAsync(address, cancellationToken)
            : null;
        if (parsed.GetValue(_standby))
        {
            var store = new StandbyStore(pair.Destination, parsed.GetValue(_operations));
            var standby = new Standby(pair, store, status, parsed.GetValue(_force));
            await RunUntilStoppedAsync(standby.RunAsync, () => standby.ResumeHint);
        }
        else
        {
            await pair.RejectLoopAsync(deletesExtraKeys: false, cancellationToken);
            var mirror = new Mirror(pair, status, parsed.GetValue(_operations), parsed.GetValue(_revision));
            await RunUntilStoppedAsync(mirror.RunAsync, () => mirror.ResumeHint);
        }

        async Task RunUntilStoppedAsync(Func<CancellationToken, Task> run, Func<string> resumeHint)
        {
            using var stop = new Interruption(pair.Source.Call.Context, cancellationToken);
            try
            {
                await status.ObserveAsync(pair.Source, run, stop.Token);
            }
            catch (OperationCanceledException) when (stop.HasCome)
            {
                status.Print(resumeHint());
            }
            catch (Exception fault) when (fault is QuorateException { Reason: not QuorateErrorReason.Compacted }
                or CommandException { InnerException: QuorateException })
            {
                status.Print(resumeHint());
                throw;
            }
        }
    }
}
