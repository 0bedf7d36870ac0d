using Quorate.Client;
using Quorate.Extensions;

namespace WebFarm;

/// <summary>Counts the stored sessions. A new job is created for each occurrence of its schedule.</summary>
internal sealed class ReportJob(IQuorateClient client, IConfiguration configuration) : IScheduledJob
{
    public const string Key = "report/sessions";

    public async Task RunAsync(ScheduledJobContext context, CancellationToken cancellationToken)
    {
        var sessions = await client.Kv.GetAsync(
            KeyRange.Prefix("cache/"), new GetOptions { CountOnly = true }, cancellationToken);
        var instance = configuration["Quorate:Name"];
        var report = $"{sessions.Count} sessions at {context.Occurrence:HH:mm:ss} UTC, counted by {instance}";

        // The condition rejects the write of a former leader, for example after its process was paused.
        var write = new Txn { If = [context.Leader.IsHeld], Then = [new Op.Put(Key, report)] };
        await client.Kv.TxnAsync(write, cancellationToken);
    }
}
