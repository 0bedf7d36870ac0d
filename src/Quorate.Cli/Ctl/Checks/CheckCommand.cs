using System.CommandLine;
using System.Globalization;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Checks;

/// <summary><c>quorate check perf|datascale</c>, with etcdctl's workloads, limits and output.</summary>
internal static class CheckCommand
{
    private const string MemoryMetric = "process_resident_memory_bytes ";

    // Runs a check and returns the lines to print. The last line begins with PASS if the check passed.
    private delegate Task<string[]> Check(
        ParseResult parsed, ClientCall call, CheckLoad load, string prefix, CancellationToken stop);

    public static Command Create(CliContext context)
    {
        var duration = new Option<TimeSpan>("--duration")
        {
            Description = "How long to run the test. [default: 60s]",
            HelpName = "DURATION",
            CustomParser = static result =>
            {
                if (!Duration.TryParse(result.Tokens[0].Value, out var span) || span.TotalSeconds is < 0.1 or > 3600)
                {
                    result.AddError("--duration must be between 100ms and 1h");
                }

                return span;
            },
        };
        var perf = new Command("perf", "Write at a fixed rate and check throughput and latency.") { duration };
        var scale = new Command("datascale", "Write many keys and show the memory they use on the first endpoint.");
        return new Command("check", "Run a load test. The test keys are deleted afterwards.")
        {
            WithCheck(perf, context, (parsed, call, load, prefix, stop) => CheckSpeedAsync(
                call, load, prefix, parsed.GetValue(duration) is { Ticks: > 0 } span ? span : TimeSpan.FromMinutes(1),
                stop)),
            WithCheck(scale, context, static (_, call, load, prefix, stop) =>
                CheckMemoryAsync(call, load, prefix, stop)),
        };
    }

    private static Command WithCheck(Command command, CliContext context, Check check)
    {
        var size = new Option<string>("--load")
        {
            Description = "The workload size: small, medium, large or extra large.",
            DefaultValueFactory = static _ => "s",
        };
        size.AcceptOnlyFromAmong([.. CheckLoad.All.SelectMany(static load => load.Names)]);
        var under = new Option<string>("--prefix")
        {
            Description = "The prefix for the test keys. It must not be in use.",
            DefaultValueFactory = _ => $"/etcdctl-check-{command.Name}/",
        };
        var compact = new Option<bool>("--auto-compact") { Description = "Compact all history afterwards." };
        var defrag = new Option<bool>("--auto-defrag") { Description = "Defragment the endpoints afterwards." };
        Array.ForEach<Option>([size, under, compact, defrag], command.Options.Add);
        var options = new ClientOptions(context, usualTimeout: "30s") { FailsOverEarly = true };
        options.AddConnectionTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var prefix = parsed.GetRequiredValue(under);
            var load = CheckLoad.All.First(known => known.Names.Contains(parsed.GetRequiredValue(size)));
            await RequireUnusedAsync(call, prefix, cancellationToken);
            using var stop = new Interruption(context, cancellationToken);
            try
            {
                var lines = await check(parsed, call, load, prefix, stop.Token);
                Array.ForEach(lines, context.Out.WriteLine);
                return lines[^1].StartsWith("PASS", StringComparison.Ordinal) ? ExitCodes.Ok : ExitCodes.Error;
            }
            catch (OperationCanceledException) when (stop.HasCome)
            {
                throw new CommandException("the check was interrupted");
            }
            finally
            {
                await CleanUpAsync(call, prefix, parsed.GetValue(compact), parsed.GetValue(defrag));
            }
        });
        return command;
    }

    private static async Task<string[]> CheckSpeedAsync(
        ClientCall call, CheckLoad load, string prefix, TimeSpan duration, CancellationToken stop)
    {
        var run = new PutRun(call, prefix, keyBytes: 256, valueBytes: 1024);
        var puts = (long)(load.PutsPerSecond * duration.TotalSeconds);
        var tally = await run.RunAsync(load.Writers, puts, duration, stop);
        return tally.EvaluateSpeed(load.PutsPerSecond, run.Elapsed);
    }

    private static async Task<string[]> CheckMemoryAsync(
        ClientCall call, CheckLoad load, string prefix, CancellationToken stop)
    {
        const int HalfBytes = 512;
        var before = await ReadMemoryAsync(call, stop);
        call.Context.Out.WriteLine(
            $"Start data scale check for work load [{load.Keys} key-value pairs, {2 * HalfBytes} bytes per key-value, "
            + $"{load.Writers} concurrent clients].");
        var run = new PutRun(call, prefix, keyBytes: HalfBytes, valueBytes: HalfBytes);
        var tally = await run.RunAsync(load.Writers, load.Keys, duration: null, stop);
        if (tally.HasErrors)
        {
            return tally.DescribeErrors();
        }

        var used = await ReadMemoryAsync(call, stop) - before;
        return [$"PASS: Approximate system memory used : {used / (1 << 20):F2} MB."];
    }

    private static async Task<double> ReadMemoryAsync(ClientCall call, CancellationToken stop)
    {
        var endpoint = call.Client.Endpoints[0];
        try
        {
            var lines = (await call.Client.Admin.GetMetricsAsync(endpoint, stop)).Split('\n');
            var line = Array.Find(lines, static line => line.StartsWith(MemoryMetric, StringComparison.Ordinal));
            return double.TryParse(line?[MemoryMetric.Length..], CultureInfo.InvariantCulture, out var bytes)
                ? bytes
                : throw new CommandException($"the metrics of {endpoint} do not include {MemoryMetric.Trim()}");
        }
        catch (QuorateException fault)
        {
            throw new CommandException($"cannot read the metrics: {fault.Message}");
        }
    }

    private static async Task RequireUnusedAsync(ClientCall call, string prefix, CancellationToken cancellationToken)
    {
        if (prefix.Length == 0)
        {
            throw CommandException.Usage("--prefix must not be empty: the check deletes all keys under it");
        }

        var found = await call.AskAsync(
            client => client.Kv.GetAsync(KeyRange.Prefix(prefix), new() { CountOnly = true }, cancellationToken),
            cancellationToken);
        if (found.Count > 0)
        {
            throw new CommandException($"the check would delete the existing keys under {prefix}; use another --prefix")
            {
                ExitCode = ExitCodes.PrefixInUse,
            };
        }
    }

    // Cannot be cancelled, because it must also run after Ctrl-C.
    private static async Task CleanUpAsync(ClientCall call, string prefix, bool compact, bool defrag)
    {
        var never = CancellationToken.None;
        var deleted = await call.AskAsync(client => client.Kv.DeleteAsync(KeyRange.Prefix(prefix)), never);
        if (compact && deleted.Deleted > 0)
        {
            await call.AskAsync(client => client.Kv.CompactAsync(deleted.Header.Revision, waitForSpace: true), never);
        }

        foreach (var endpoint in defrag ? call.Client.Endpoints : [])
        {
            await DefragCommand.RunAsync(call, endpoint, never);
        }
    }
}
