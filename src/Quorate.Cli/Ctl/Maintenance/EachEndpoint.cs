using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary>Runs a command against each endpoint separately, so that one failure does not hide other results.</summary>
internal static class EachEndpoint
{
    /// <summary>Adds the options and the handler that make a command query each endpoint.</summary>
    /// <param name="command">The command.</param>
    /// <param name="context">The process environment.</param>
    /// <param name="ask">Queries the named endpoint, through a client that uses only that one.</param>
    /// <param name="print">Prints the successful responses.</param>
    /// <param name="inTurn">Queries the endpoints sequentially instead of in parallel.</param>
    public static Command Ask<T>(
        Command command, CliContext context,
        Func<ParseResult, ClientCall, string, CancellationToken, Task<T>> ask,
        Action<ClientCall, IReadOnlyList<T>> print, bool inTurn = false)
        where T : class
    {
        var cluster = new Option<bool>("--cluster") { Description = "Use all members, not only --endpoints." };
        var options = new ClientOptions(context) { HasFields = true };
        command.Options.Add(cluster);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var names = parsed.GetValue(cluster)
                ? await FindAllAsync(call, cancellationToken)
                : call.Options.Endpoints;
            var (responses, faults) = (new T?[names.Count], new QuorateException?[names.Count]);
            var atOnce = new ParallelOptions { MaxDegreeOfParallelism = inTurn ? 1 : names.Count };
            await Parallel.ForAsync(0, names.Count, atOnce, async (i, _) =>
            {
                try
                {
                    await using var one = call.At(names[i]);
                    responses[i] = await ask(parsed, one, names[i], cancellationToken);
                }
                catch (QuorateException fault)
                {
                    faults[i] = Named(fault, names[i]);
                }
                catch (CommandException unusable)
                {
                    faults[i] = new QuorateException(QuorateErrorReason.InvalidArgument, unusable.Message);
                }
            });

            print(call, [.. responses.OfType<T>()]);
            CommandError.PrintAll(context, [.. faults.OfType<QuorateException>()]);
            return responses.Any(static response => response is null) ? ExitCodes.Error : ExitCodes.Ok;
        });
        return command;
    }

    private static QuorateException Named(QuorateException fault, string name) =>
        fault.Details is not null || fault.Reason is QuorateErrorReason.Unreachable or QuorateErrorReason.Timeout
            ? fault
            : fault.WithMessage($"{name}: {fault.Message}");

    // Finds the client URLs of all members. A stale member list is accepted, so that this works without a quorum, when
    // these commands are needed most.
    private static async Task<IReadOnlyList<string>> FindAllAsync(ClientCall call, CancellationToken cancellationToken)
    {
        await using var any = new ClientCall(call.Options with { NeedsLeader = false }, call.Context);
        var (_, members) = await any.AskAsync(
            client => client.Cluster.GetMembersAsync(isStaleAllowed: true, cancellationToken), cancellationToken);
        string[] urls = [.. members.SelectMany(static member => member.ClientUrls)];
        return urls.Length > 0
            ? urls
            : throw new CommandException("no member has published a client URL yet; list the nodes in --endpoints");
    }
}
