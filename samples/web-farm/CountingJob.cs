using Quorate.Client;
using Quorate.Extensions;

namespace WebFarm;

/// <summary>
/// Writes a counter to the store every second. A new job is created each time this application instance becomes the
/// leader.
/// </summary>
internal sealed partial class CountingJob(
    LeaderContext leader, IQuorateClient client, IConfiguration configuration, ILogger<CountingJob> logger)
    : BackgroundService
{
    public const string Key = "job/status";

    private readonly string? _instance = configuration["Quorate:Name"];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var tick = 0;
        do
        {
            LogTick(_instance, ++tick, leader.FencingToken);
            try
            {
                // The condition rejects the write of a former leader, for example after its process was paused.
                var write = new Txn { If = [leader.IsHeld], Then = [new Op.Put(Key, $"tick {tick} on {_instance}")] };
                await client.Kv.TxnAsync(write, stoppingToken);
            }
            catch (QuorateException error)
            {
                LogFailure(error.Message);
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    [LoggerMessage(LogLevel.Information, "{Instance} runs the job: tick {Tick}, fencing token {FencingToken}.")]
    private partial void LogTick(string? instance, int tick, long fencingToken);

    [LoggerMessage(LogLevel.Warning, "Failed to record a tick: {Cause}")]
    private partial void LogFailure(string cause);
}
