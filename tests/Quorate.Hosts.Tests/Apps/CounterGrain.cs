namespace Quorate.Hosts.Tests;

public interface ICounterGrain : IGrainWithIntegerKey
{
    Task SetAsync(string text);

    Task StartCountingAsync();

    Task<(string Text, int SiloPort)> GetAsync();
}

[GenerateSerializer]
public sealed record Counter
{
    [Id(0)]
    public string Text { get; set; } = "";

    [Id(1)]
    public int Ticks { get; set; }
}

/// <summary>An Orleans grain that stores a string and counts how often its reminder fires.</summary>
public sealed class CounterGrain([PersistentState("counter")] IPersistentState<Counter> counter, ILocalSiloDetails silo)
    : Grain, ICounterGrain, IRemindable
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    public Task SetAsync(string text)
    {
        counter.State.Text = text;
        return counter.WriteStateAsync();
    }

    public Task StartCountingAsync() => this.RegisterOrUpdateReminder("tick", TimeSpan.Zero, Period);

    public Task<(string Text, int SiloPort)> GetAsync() =>
        Task.FromResult((counter.State.Text, silo.SiloAddress.Endpoint.Port));

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        counter.State.Ticks++;
        return counter.WriteStateAsync();
    }
}
