using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Lists, raises and disarms the alarms that make the whole cluster reject puts.</summary>
internal sealed class AlarmCalls(KvCalls kv)
{
    /// <summary>Lists the active alarms.</summary>
    public async ValueTask<Outcome<Alarm[]>> ListAsync(CallOptions options)
    {
        var opened = await kv.ViewAsync(Privilege.AnyUser, options);
        if (!opened.TryGet(out var view, out var rejected))
        {
            return rejected;
        }

        using (view)
        {
            return view.Alarms.Alarms.ToArray();
        }
    }

    /// <summary>Raises an alarm at an operator's request, and returns it.</summary>
    public async ValueTask<Outcome<Alarm[]>> RaiseAsync(Alarm alarm, CallOptions options)
    {
        var outcome = await kv.WriteAsync(new AlarmCommand(alarm, IsRaised: true), options);
        return outcome.Rejected is { } rejected ? rejected : new[] { alarm };
    }

    /// <summary>Disarms one or all alarms, and returns them. Puts resume if there is enough space.</summary>
    public async ValueTask<Outcome<Alarm[]>> DisarmAsync(CallOptions options, Alarm? only = null)
    {
        var listed = await ListAsync(options);
        if (!listed.TryGet(out var alarms, out _))
        {
            return listed;
        }

        alarms = Array.FindAll(alarms, alarm => only is null || alarm == only);
        foreach (var alarm in alarms)
        {
            var outcome = await kv.WriteAsync(new AlarmCommand(alarm, IsRaised: false), options);
            if (outcome.Rejected is { } rejected)
            {
                return rejected;
            }
        }

        return alarms;
    }
}
