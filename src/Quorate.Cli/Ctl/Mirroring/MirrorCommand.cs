using System.CommandLine;
using Quorate.Cli.Common;
using Quorate.Cli.Ctl.Keys;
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
        "--max-txn-ops", "The maximum number of operations in one transaction to the destination.", usual: 128);

    public static Command Create(CliContext context)
    {
        var own = new MirrorCommand(context);
        var options = new ClientOptions(context, usualTimeout: "1m") { FailsOverEarly = true };
        var command = new Command("make-mirror", "Copy keys to another cluster and keep them in sync until Ctrl-C.")
        {
            own._destination, own._prefix, own._newPrefix, own._noPrefix, own._revision, own._operations,
        };
        own._destinationSecurity.AddTo(command);
        options.AddConnectionTo(command);
        ClientCommand.SetBody(command, options, context, own.RunAsync);
        return command;
    }

    // Detects whether source and destination are the same cluster, by granting a lease at the destination and looking
    // it up at the source. Addresses prove nothing, and neither do cluster ids: separate clusters that were started
    // with the same flags have the same id.
    private static async Task<bool> AreOneClusterAsync(ClientCall source, ClientCall other, CancellationToken stop)
    {
        await using var mark = await other.AskAsync(client => client.Lease.KeepNewAsync(ElectionWait, stop), stop);
        try
        {
            await source.AskAsync(client => client.Lease.GetAsync(mark.Id, cancellationToken: stop), stop);
            return true;
        }
        catch (QuorateException fault) when (fault.Code == "lease_not_found")
        {
            return false;
        }
    }

    private async Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        var prefix = parsed.GetValue(_prefix) ?? "";
        var newPrefix = (parsed.GetValue(_newPrefix), parsed.GetValue(_noPrefix)) switch
        {
            (null or "", var isLeftOff) => isLeftOff ? "" : prefix,
            (var given, false) => given,
            _ => throw CommandException.Usage("--dest-prefix and --no-dest-prefix cannot be combined"),
        };
        await using var source = new ClientCall(call.Options with { ElectionWait = ElectionWait }, call.Context);
        await using var destination = source.AtOtherCluster(
            parsed.GetRequiredValue(_destination), _destinationSecurity.ReadTls(parsed),
            _destinationSecurity.ReadCredentials(parsed, mayPrompt: true));
        if (newPrefix.StartsWith(prefix, StringComparison.Ordinal)
            && await AreOneClusterAsync(source, destination, cancellationToken))
        {
            throw CommandException.Usage("the mirror would copy its own writes forever; use another destination");
        }

        var writer = new MirrorWriter(
            destination, ArgumentBytes.Of(prefix).Length, ArgumentBytes.Of(newPrefix), parsed.GetValue(_operations));
        var mirror = new Mirror(source, ArgumentBytes.Of(prefix), writer, parsed.GetValue(_revision));
        using var stop = new Interruption(call.Context, cancellationToken);
        try
        {
            await mirror.RunAsync(stop.Token);
        }
        catch (OperationCanceledException) when (stop.HasCome)
        {
            call.Context.Out.WriteLine(mirror.ResumeHint);
        }
        catch (Exception fault) when (fault is QuorateException { Reason: not QuorateErrorReason.Compacted }
            or CommandException { InnerException: QuorateException })
        {
            call.Context.Out.WriteLine(mirror.ResumeHint);
            throw;
        }

        return ExitCodes.Ok;
    }
}
