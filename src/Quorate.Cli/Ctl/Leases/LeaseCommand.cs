using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Leases;

/// <summary><c>quorate lease ...</c>: manages leases, as in etcdctl.</summary>
internal static class LeaseCommand
{
    private const string NotFound = "lease_not_found";

    public static Command Create(CliContext context) =>
        new("lease", "Manage leases. A key attached to a lease is deleted when the lease expires.")
        {
            Grant(context),
            Revoke(context),
            TimeToLive(context),
            List(context),
            KeepAlive(context),
        };

    private static Command Grant(CliContext context)
    {
        var seconds = new Argument<long>("TTL")
        {
            Description = "The time to live, in seconds or as a duration such as 5m or 7d.",
            CustomParser = result => Duration.ParseTtl(result, "TTL"),
        };
        var command = new Command("grant", "Create a lease and print its ID.") { seconds };
        return WithBody(command, context, async (parsed, call, cancellationToken) =>
        {
            var timeToLive = TimeSpan.FromSeconds(parsed.GetValue(seconds));
            call.NewPrinter().PrintGranted(await call.AskAsync(
                client => client.Lease.GrantAsync(timeToLive, cancellationToken: cancellationToken),
                cancellationToken));
        });
    }

    private static Command Revoke(CliContext context)
    {
        var named = LeaseIdText.Argument();
        var command = new Command("revoke", "Revoke a lease and delete its keys.") { named };
        return WithBody(command, context, async (parsed, call, cancellationToken) =>
        {
            var id = parsed.GetValue(named);
            var response = await call.AskAsync(
                client => client.Lease.RevokeAsync(id, cancellationToken), cancellationToken);
            call.NewPrinter().PrintRevoked(response, id);
        });
    }

    private static Command TimeToLive(CliContext context)
    {
        var named = LeaseIdText.Argument();
        var withKeys = new Option<bool>("--keys") { Description = "Also list the attached keys." };
        var command = new Command("timetolive", "Show the remaining TTL of a lease.") { named, withKeys };
        return WithBody(command, context, async (parsed, call, cancellationToken) =>
        {
            var (id, wantsKeys) = (parsed.GetValue(named), parsed.GetValue(withKeys));
            try
            {
                var response = await call.AskAsync(
                    client => client.Lease.GetAsync(id, wantsKeys, cancellationToken), cancellationToken);
                call.NewPrinter().Print(response, wantsKeys);
            }
            catch (QuorateException e) when (e.Code == NotFound)
            {
                // etcd reports an expired lease with a TTL of -1, not as an error.
                var ended = new LeaseStatusAnswer(default, id, TimeSpan.FromSeconds(-1), TimeSpan.Zero, []);
                call.NewPrinter().Print(ended, wantsKeys);
            }
        });
    }

    private static Command List(CliContext context) => WithBody(
        new Command("list", "List the active leases."),
        context,
        static async (_, call, cancellationToken) => call.NewPrinter().Print(
            await call.AskAsync(client => client.Lease.ListAsync(cancellationToken), cancellationToken)));

    private static Command KeepAlive(CliContext context)
    {
        var named = LeaseIdText.Argument();
        var once = new Option<bool>("--once") { Description = "Renew the lease once and exit." };
        var command = new Command("keep-alive", "Keep renewing a lease until Ctrl-C.") { named, once };
        return WithBody(command, context, failsOverEarly: true, body: async (parsed, call, cancellationToken) =>
        {
            using var interruption = new Interruption(context, cancellationToken);
            try
            {
                await RenewAsync(call, parsed.GetValue(named), parsed.GetValue(once), interruption.Token);
            }
            catch (OperationCanceledException) when (interruption.HasCome)
            {
                // The user interrupted the command. The lease is left to expire after its remaining TTL.
            }
        });
    }

    private static async Task RenewAsync(
        ClientCall call, LeaseId id, bool once, CancellationToken cancellationToken)
    {
        var printer = call.NewPrinter();
        var left = TimeSpan.Zero;
        try
        {
            do
            {
                await Task.Delay(left / 2, call.Context.Time, cancellationToken);

                // The lease survives a short outage, so retry while it has time left.
                var response = await Retry.RunAsync(
                    () => call.AskAsync(client => client.Lease.RenewAsync(id, cancellationToken), cancellationToken),
                    fault => fault.IsRejection ? TimeSpan.Zero : left,
                    cancellationToken);
                printer.PrintRenewed(response);
                left = response.TimeToLive * 2 / 3;
            }
            while (!once);
        }
        catch (QuorateException e) when (e.Code == NotFound && !once)
        {
            if (call.Form is not (OutputFormat.Json or OutputFormat.Fields))
            {
                call.Context.Out.WriteLine($"lease {id} expired or revoked.");
            }
        }
    }

    private static Command WithBody(
        Command command, CliContext context, Func<ParseResult, ClientCall, CancellationToken, Task> body,
        bool failsOverEarly = false)
    {
        var options = new ClientOptions(context) { FailsOverEarly = failsOverEarly };
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            await body(parsed, call, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }
}
