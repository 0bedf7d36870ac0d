using System.CommandLine;
using System.Net;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Policies;

/// <summary><c>quorate policy set|get|list|delete</c>.</summary>
internal static class PolicyCommand
{
    public static Command Create(CliContext context) =>
        new("policy", "Manage history retention and limits for prefixes and users.")
        {
            CreateSet(context), CreateGet(context), CreateList(context), CreateDelete(context),
        };

    private static Command CreateSet(CliContext context)
    {
        var command = new Command("set", "Create or change a policy. Omitted settings are kept, and 0 clears one.");
        var settings = new PolicyOptions(command);
        command.Add(ConfirmationPrompt.Yes());
        return Define(command, context, async (subject, parsed, call, cancellationToken) =>
        {
            await ConfirmationPrompt.At(context).ConfirmRangeAsync(
                call, KeyRange.Prefix(subject.Prefix), parsed.GetValue<bool>("--yes"), cancellationToken);
            if (subject.User is null && settings.ForPrefix(parsed).KeepHistory is { } retention)
            {
                await ConfirmShorterAsync(subject, retention, parsed, call, cancellationToken);
            }

            var response = await call.AskAsync(
                client => subject.User is { } user
                    ? client.Policies.SetUserAsync(user, settings.ForUser(parsed), cancellationToken)
                    : client.Policies.SetPrefixAsync(subject.Prefix, settings.ForPrefix(parsed), cancellationToken),
                cancellationToken);
            PolicyPrinter.PrintChange(call, response, $"Policy for {subject} updated");
            if (subject.Warning is { } warning)
            {
                call.Context.Warn(warning);
            }
        });
    }

    private static Command CreateGet(CliContext context) => Define(
        new Command("get", "Show one policy and its usage."), context,
        static async (subject, _, call, cancellationToken) =>
        {
            var all = await ListAsync(call, cancellationToken);
            var found = all with
            {
                Prefixes = [.. all.Prefixes.Where(policy => subject.User is null && policy.Prefix == subject.Prefix)],
                Users = [.. all.Users.Where(policy => policy.User == subject.User)],
            };
            PolicyPrinter.Print(call, found is { Prefixes: [], Users: [] } ? throw NotFound(subject) : found);
        });

    private static Command CreateList(CliContext context)
    {
        var options = new ClientOptions(context);
        var command = new Command("list", "List all policies and their usage.");
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, static async (_, call, cancellationToken) =>
        {
            PolicyPrinter.Print(call, await ListAsync(call, cancellationToken));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command CreateDelete(CliContext context) => Define(
        new Command("delete", "Delete a policy. Keys stay, but history that only it kept is discarded.")
        {
            ConfirmationPrompt.Yes(),
        },
        context,
        static async (subject, parsed, call, cancellationToken) =>
        {
            await ConfirmShorterAsync(subject, TimeSpan.Zero, parsed, call, cancellationToken);
            var response = await call.AskAsync(
                client => subject.User is { } user
                    ? client.Policies.DeleteUserAsync(user, cancellationToken)
                    : client.Policies.DeletePrefixAsync(subject.Prefix, cancellationToken),
                cancellationToken);
            PolicyPrinter.PrintChange(
                call, response.Existed ? response : throw NotFound(subject), $"Policy for {subject} deleted");
        });

    private static Command Define(
        Command command, CliContext context, Func<Subject, ParseResult, ClientCall, CancellationToken, Task> body)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "The prefix of the policy; \"\" means all keys.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var user = new Option<string?>("--for-user")
        {
            Description = "Instead of a prefix: a user, or the IP address of clients that do not log in.",
            HelpName = "NAME",
        };
        var options = new ClientOptions(context);
        command.Add(prefix);
        command.Add(user);
        options.AddTo(command);

        // Require exactly one of PREFIX and --for-user. A validator reports the error before --user prompts for a
        // password.
        command.Validators.Add(result =>
        {
            if (result.GetResult(prefix) is { Tokens.Count: > 0 } == result.GetResult(user) is not null)
            {
                result.AddError("give either a PREFIX or --for-user NAME (--user only selects who logs in)");
            }
        });
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var subject = new Subject(ArgumentBytes.Of(parsed.GetValue(prefix) ?? ""), parsed.GetValue(user));
            await body(subject, parsed, call, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    // Asks before shortening a retention period, because a typo such as 3m for three months would discard history at
    // once. Scripts get a warning instead.
    private static async Task ConfirmShorterAsync(
        Subject subject, TimeSpan retention, ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        if (subject.User is not null || parsed.GetValue<bool>("--yes"))
        {
            return;
        }

        var all = await ListAsync(call, cancellationToken);
        if (all.Prefixes.FirstOrDefault(policy => policy.Prefix == subject.Prefix)?.Settings.KeepHistory is { } current
            && retention < current)
        {
            var (before, after) = (SpellOut(current), SpellOut(retention));
            if (!call.Context.IsInteractive || call.WantsJson)
            {
                call.Context.Warn(
                    $"shortening the retention of {subject} from {before} to {after}, which permanently "
                    + "discards the older history");
                return;
            }

            await ConfirmationPrompt.At(call.Context).RequireAsync(
                call,
                $"The policy for {subject} keeps {before} of history. Keep {after}, and permanently discard the rest?",
                cancellationToken);
        }

        static string SpellOut(TimeSpan span) => span == TimeSpan.Zero ? "the cluster's default"
            : span is { Seconds: 0, TotalHours: < 1 } ? $"{span.Minutes} minute{(span.Minutes == 1 ? "" : "s")}"
            : SpanText.Rounded(span);
    }

    private static Task<PolicyListAnswer> ListAsync(ClientCall call, CancellationToken cancellationToken) =>
        call.AskAsync(client => client.Policies.ListAsync(cancellationToken), cancellationToken);

    private static CommandException NotFound(Subject subject) =>
        new($"there is no policy for {subject}; `quorate policy list` shows all policies") { Code = "not_found" };

    private sealed record Subject(Bytes Prefix, string? User)
    {
        /// <summary>A warning if the name looks like a pattern, because policies have none.</summary>
        public string? Warning => User switch
        {
            null when Prefix.Span.Contains((byte)'*') =>
                $"{this} is taken literally, because * is not a wildcard; the prefix "
                + $"{ByteNotation.Text.WordOf(Prefix.Span[..Prefix.Span.IndexOf((byte)'*')].ToArray())} covers all "
                + "keys that start with it",
            null when IsNetwork($"{Prefix}") =>
                $"{this} is taken literally, as the start of keys; to limit a client, use --for-user with its address",
            { } user when user.Contains('*') || IsNetwork(user) =>
                $"{this} is taken literally, because wildcards and address ranges are not supported; set a policy for "
                + "each user or address",
            _ => null,
        };

        public override string ToString() =>
            User is not null ? $"user {ByteNotation.Text.WordOf((Bytes)User)}"
            : Prefix.IsEmpty ? "all keys"
            : $"prefix {ByteNotation.Text.WordOf(Prefix)}";

        private static bool IsNetwork(string name) => name.Split('/') is [var address, var bits]
            && address.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(address, out _)
            && byte.TryParse(bits, out _);
    }
}
