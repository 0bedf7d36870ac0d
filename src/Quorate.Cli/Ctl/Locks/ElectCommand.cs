using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary><c>quorate elect NAME VALUE</c>, and <c>quorate elect -l NAME</c>.</summary>
internal static class ElectCommand
{
    public static Command Create(CliContext context)
    {
        var name = new Argument<string>("NAME")
        {
            Description = "The election name. The election uses the keys under NAME/, so do not store data there.",
        };
        var value = new Argument<string?>("VALUE")
        {
            Description = "The value that observers see while this process is the leader, such as its address.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var listens = new Option<bool>("--listen", "-l") { Description = "Print each new leader; do not campaign." };
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command("elect", "Campaign in an election and remain the leader until Ctrl-C.")
        {
            name, value, listens,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(listens) == (result.GetValue(value) is not null))
            {
                result.AddError(
                    result.GetValue(listens) ? "--listen does not accept a VALUE"
                    : "VALUE is missing; use --listen to observe the election");
            }
        });
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            using var interruption = new Interruption(context, cancellationToken);
            var election = parsed.GetRequiredValue(name);
            if (parsed.GetValue(value) is not { } proposal)
            {
                await ListenAsync(call, election, interruption);
                return ExitCodes.Ok;
            }

            var holder = new Holder(call, election, interruption);
            return await holder.RunAsync(
                (client, hold, stop) => client.Election.CampaignAsync(election, proposal, hold, stop),
                holder.KeepAsync);
        });
        return command;
    }

    private static async Task ListenAsync(ClientCall call, string election, Interruption interruption)
    {
        var printer = call.NewPrinter();
        try
        {
            var leaders = call.StreamAsync(
                client => client.Election.ObserveAsync(election, interruption.Token), interruption.Token);
            await foreach (var response in leaders)
            {
                if (call.Context.IsOutputClosed())
                {
                    return;
                }

                if (response.Leader is { } leader)
                {
                    printer.Print(new GetAnswer(response.Header, [leader], Count: 1, More: false));
                }
            }
        }
        catch (OperationCanceledException) when (interruption.HasCome)
        {
            // Ctrl-C is the normal way to stop listening.
        }
    }
}
