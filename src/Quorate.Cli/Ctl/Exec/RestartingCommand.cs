using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;
using Variables = System.Collections.Generic.List<(string Name, string? Value)>;

namespace Quorate.Cli.Ctl.Exec;

/// <summary>Runs the command of <c>exec --restart</c>, which is stopped only for a new, usable environment.</summary>
internal sealed class RestartingCommand(
    ClientCall call, ChildCommand command, PrefixEnvironment environment, TimeSpan quietTime)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly ChangeBursts _bursts = new(quietTime, call.Context.Time);

    // The causes that have been reported since the last successful read. During an outage, every retry fails.
    private readonly HashSet<string> _warned = [];

    /// <summary>Returns the exit code, once the command has exited by itself or because of a signal.</summary>
    public async Task<int> RunAsync(Variables variables, CancellationToken interrupted)
    {
        var views = new List<PrefixView>();
        var following = new List<Task>();
        try
        {
            foreach (var prefix in environment.Prefixes)
            {
                // A view that fails may miss a change, so the keys are read again, which also reports the failure.
                var view = await call.AskAsync(
                    client => client.OpenViewAsync(prefix, _ => _bursts.Add(revision: 0), interrupted), interrupted);
                views.Add(view);
                following.Add(FollowAsync(view));
            }

            return await KeepRunningAsync(variables, interrupted);
        }
        finally
        {
            views.ForEach(static view => view.Dispose());
            await Task.WhenAll(following);
        }
    }

    private static string NameChanges(Variables before, Variables after)
    {
        string[] names = [.. after.Except(before).Concat(before.Except(after)).Select(one => one.Name).Distinct()];
        return names.Length == 1 ? names[0] : $"{names[0]} and {Plural.Of(names.Length - 1, "other variable")}";
    }

    // A view survives outages, compactions and restores. Its first snapshot counts as a change, which covers the time
    // since the variables were read.
    private async Task FollowAsync(PrefixView view)
    {
        await foreach (var snapshot in view.WatchAsync())
        {
            _bursts.Add(snapshot.Revision);
        }
    }

    private async Task<int> KeepRunningAsync(Variables variables, CancellationToken interrupted)
    {
        while (true)
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
            var running = command.RunAsync(call.Context, variables, stop.Token);
            var changed = WaitForOtherAsync(variables, stop.Token);
            await Task.WhenAny(running, changed);
            var restarts = changed.IsCompletedSuccessfully && !running.IsCompleted;
            if (restarts)
            {
                call.Context.WarnNow($"{NameChanges(variables, await changed)} changed; restarting the command");
            }

            await stop.CancelAsync();
            var code = await running;
            if (!restarts || interrupted.IsCancellationRequested)
            {
                await ObserveAsync(changed);
                return code;
            }

            variables = await changed;
        }

        static async Task ObserveAsync(Task canceled)
        {
            try
            {
                await canceled;
            }
            catch (OperationCanceledException)
            {
                // The command has exited, so changes no longer matter.
            }
        }
    }

    private async Task<Variables> WaitForOtherAsync(Variables current, CancellationToken cancellationToken)
    {
        while (true)
        {
            var revision = await _bursts.WaitAsync(cancellationToken);
            try
            {
                var variables = await environment.ReadAsync(cancellationToken);
                _warned.Clear();
                if (!variables.SequenceEqual(current))
                {
                    return variables;
                }
            }
            catch (CommandException error)
            {
                WarnOnce(cause: error.Message, error.Message);
            }
            catch (QuorateException error)
            {
                cancellationToken.ThrowIfCancellationRequested();
                WarnOnce(cause: $"{error.Reason}", error.Message);
                await Task.Delay(RetryDelay, call.Context.Time, cancellationToken);
                _bursts.Add(revision);
            }
        }
    }

    private void WarnOnce(string cause, string message)
    {
        if (_warned.Add(cause))
        {
            call.Context.WarnNow($"not restarting the command: {message}");
        }
    }
}
