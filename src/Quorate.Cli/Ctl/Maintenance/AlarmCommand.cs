using System.CommandLine;
using Quorate.Cli.Ctl.Cluster;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary><c>quorate alarm list|disarm</c>, as in etcdctl.</summary>
internal static class AlarmCommand
{
    private static readonly TableColumn[] Columns = [new("alarm"), new("member"), new("id", 1)];

    public static Command Create(CliContext context) => new("alarm", "List and disarm alarms.")
    {
        CreateOne(
            context, "list", "List the active alarms (NOSPACE, CORRUPT).",
            static (call, cancellationToken) => call.AskAsync(
                client => client.Admin.GetAlarmsAsync(cancellationToken), cancellationToken)),
        CreateOne(
            context, "disarm", "Disarm all alarms. For NOSPACE, delete keys and compact first.",
            static (call, cancellationToken) => call.DisarmAlarmsAsync(cancellationToken)),
    };

    private static Command CreateOne(
        CliContext context,
        string name,
        string words,
        Func<ClientCall, CancellationToken, Task<AlarmList>> ask)
    {
        var options = new ClientOptions(context) { HasFields = true };
        var command = new Command(name, words);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (_, call, cancellationToken) =>
        {
            var response = await ask(call, cancellationToken);
            if (call.WantsJson)
            {
                var node = await call.IdentifyAsync(response.Header.Endpoint, cancellationToken);
                call.Context.Out.WriteLine(ClusterJson.Alarms(response, node));
            }
            else if (call.Form == OutputFormat.Fields)
            {
                var fields = await call.BeginFieldsAsync(response.Header, cancellationToken);
                foreach (var alarm in response.Alarms)
                {
                    fields.Print("MemberID", ClusterJson.LowHalf(alarm.MemberId));
                    fields.Print("AlarmType", alarm.Alarm);
                    call.Context.Out.WriteLine();
                }
            }
            else
            {
                Print(call, response.Alarms);
            }

            return ExitCodes.Ok;
        });
        return command;
    }

    private static void Print(ClientCall call, IReadOnlyList<AlarmInfo> alarms)
    {
        if (call.WantsTable && alarms.Count > 0)
        {
            call.Print(
                Columns,
                [.. alarms.Select(alarm => new TableRow(alarm.Alarm, alarm.Member ?? "", alarm.MemberId))]);
            return;
        }

        foreach (var alarm in alarms)
        {
            call.Context.Out.WriteLine($"memberID:{ClusterJson.LowHalf(alarm.MemberId)} alarm:{alarm.Alarm}");
        }
    }
}
