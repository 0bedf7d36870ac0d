using System.CommandLine;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// <c>quorate snapshot verify SOURCE...</c>: reads what a merge and a restore would read, and keeps nothing.
/// </summary>
internal static class VerifyCommand
{
    public static Command Create(CliContext context)
    {
        var source = BackupSources.CreateArgument();
        var maxAge = new Option<TimeSpan?>("--max-age")
        {
            Description = "Fail if the newest saved file is older than this.",
            HelpName = "DURATION",
            CustomParser = static result =>
            {
                if (!Duration.TryParse(result.Tokens[0].Value, out var age) || age <= TimeSpan.Zero)
                {
                    result.AddError("--max-age must be a duration such as 90m or 2h");
                }

                return age;
            },
        };
        var key = BackupKeyOption.ForReading();
        var json = new Option<bool>("--json") { Description = "Print one JSON object." };
        var command = new Command("verify", "Prove that the backups can be restored, and show which points.")
        {
            source, maxAge, key, json,
        };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var sources = BackupSources.Read(parsed.GetRequiredValue(source), context);
            var request = new MergeRequest(Output: null, key.Load(parsed, context), parsed.GetValue(key));
            using var chosen = ChosenChain.Open(sources, point: null, request, context);
            var newest = VerifyNewest(chosen, context);
            Print(context, newest, VerifyOldest(chosen, context), parsed.GetValue(json));
            chosen.PrintNotes(context);
            RequireAge(newest, parsed.GetValue(maxAge), context.Time.GetUtcNow());
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Point VerifyNewest(ChosenChain chosen, CliContext context)
    {
        Validate(chosen.Chain, context);
        return new(chosen.Chain.Revision, chosen.Chain.TakenAt, chosen.Chain.Source);
    }

    private static Point VerifyOldest(ChosenChain chosen, CliContext context)
    {
        using var older = chosen.Search?.OpenOldest();
        var chain = older ?? chosen.Chain;
        if (older is not null)
        {
            Validate(older, context);
        }

        var revision = chain.State.OldestRevision.Value;
        var (stamped, unixMs) = chain.State.Times.FirstOrDefault(one => one.Revision >= revision);
        var time = stamped == 0 ? chain.TakenAt : DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
        return new(revision, time, chain.Source);
    }

    private static void Validate(OpenChain chain, CliContext context)
    {
        using var progress = ProgressDisplay.Start(context, "validating");
        chain.Validate();
    }

    private static void RequireAge(Point newest, TimeSpan? maxAge, DateTimeOffset now)
    {
        var fault = (maxAge, now - newest.Time) switch
        {
            (null, _) => null,
            (_, null) => "has no time, because it is not a scheduled backup",
            var (max, age) when age > max => $"is {SpanText.Rounded(age.Value)} old, which is more than --max-age",
            var (_, age) when -age > Server.ChainFinder.FutureTolerance => "is dated in the future; check the clocks",
            _ => null,
        };
        if (fault is not null)
        {
            throw new CommandException($"the newest point {fault}");
        }
    }

    private static void Print(CliContext context, Point newest, Point oldest, bool wantsJson)
    {
        if (wantsJson)
        {
            context.Out.WriteLine(EtcdJson.Object(json =>
            {
                newest.Write(json, "newest");
                oldest.Write(json, "oldest");
            }));
            return;
        }

        context.Out.WriteLine(TerminalText.Escape($"Newest point: {newest}"));
        context.Out.WriteLine(TerminalText.Escape($"Oldest point: {oldest}"));
    }

    private sealed record Point(long Revision, DateTimeOffset? Time, string Source)
    {
        public override string ToString() =>
            $"revision {Revision}{(Time is { } time ? $" of {time.UtcDateTime:s}Z" : "")}, from {Source}";

        public void Write(Utf8JsonWriter json, string name)
        {
            json.WriteStartObject(name);
            json.WriteNumber("revision", Revision);
            if (Time is { } time)
            {
                json.WriteString("time", $"{time.UtcDateTime:s}Z");
            }

            json.WriteString("source", Source);
            json.WriteEndObject();
        }
    }
}
