using Quorate.Server.Services;

namespace Quorate.Server.Tests.Service;

/// <summary>Tests how connections share the server's memory budget, without opening sockets.</summary>
public sealed class MemoryBudgetTests
{
    private const long MiB = 1 << 20;

    private readonly MemoryBudget _budget = new(64 * MiB);

    [Fact]
    public void Connection_can_reserve_only_half_of_the_remaining_data_budget()
    {
        var shares = Enumerable.Range(0, 50).Select(_ => Fill(new MemoryAccount(_budget), MemoryUse.Data)).ToArray();

        Assert.Equal([24, 12, 6, 3], shares.Take(4).Select(static bytes => bytes / MiB));
        Assert.InRange(_budget.Used, 48 * MiB, 60 * MiB);
        Assert.True(new MemoryAccount(_budget).TryAdd(MemoryUse.Data, 64 << 10));
    }

    [Fact]
    public void Connection_that_has_exhausted_its_watch_and_data_budgets_can_still_make_calls()
    {
        var account = new MemoryAccount(_budget);
        Fill(account, MemoryUse.Watches);
        Fill(account, MemoryUse.Data);

        Assert.True(account.TryAdd(MemoryUse.Calls, 256 << 10));
    }

    [Fact]
    public async Task Response_waits_for_memory_while_another_holds_three_quarters_of_the_budget()
    {
        var first = new MemoryReservation(new MemoryAccount(_budget));
        var second = new MemoryReservation(new MemoryAccount(_budget));
        Assert.True(first.TryReserve(30 * MiB) && first.TryReserve(48 * MiB));
        Assert.False(await second.ReserveAsync((48 * MiB) + 1, default));

        var waiting = second.ReserveAsync(MiB, default).AsTask();
        Assert.Equal((false, 1), (waiting.IsCompleted, _budget.Waiting));
        first.Dispose();

        Assert.True(await waiting);
        Assert.Equal(MiB, _budget.Used);
    }

    [Fact]
    public void Memory_reserved_after_a_connection_closes_does_not_count_toward_the_budget()
    {
        var account = new MemoryAccount(_budget);
        var response = new MemoryReservation(account);
        response.Resize(MiB);

        account.Dispose();
        response.Resize(2 * MiB);
        Assert.Equal(0, _budget.Used);
        response.Dispose();
        Assert.Equal(0, _budget.Used);
    }

    [Theory]
    [InlineData(500, 11_000, 12_000)]
    [InlineData(-1, 3000, 3100)]
    public void Container_of_1_GiB_admits_eleven_thousand_TLS_watchers_unless_its_memory_is_in_use(
        long headroomMiB, int least, int most)
    {
        var budget = new MemoryBudget(192 * MiB, () => headroomMiB * MiB);
        var connections = new ConnectionLimit(budget, max: 20_000);

        while (connections.Admit(tlsBytes: 24 << 10) is { Rejection: null } admission)
        {
            admission.OnHttp2();
            Assert.True(admission.Account.TryAdd(MemoryUse.Watches, 11 << 10));
        }

        Assert.InRange(connections.Open, least, most);
        Assert.True(new MemoryReservation(new MemoryAccount(budget)).TryReserve(16 * MiB));
    }

    [Theory]
    [InlineData(100, 24)]
    [InlineData(1024, 16)]
    [InlineData(10_000, 7)]
    public void Guaranteed_memory_shrinks_with_the_number_of_connections(int connections, long kibibytes)
    {
        _budget.Add(_budget.Limit);
        _budget.Connections.AddState(connections, 0);

        Assert.Equal(kibibytes << 10, Fill(new MemoryAccount(_budget), MemoryUse.Calls));
    }

    [Fact]
    public async Task Idle_connections_pause_until_those_that_were_closed_have_freed_their_buffers()
    {
        var connections = new ConnectionLimit(_budget, max: 1000);
        var stalled = Enumerable.Range(0, 256).Select(_ => connections.Admit()).ToList();
        using var idle = connections.Admit();
        stalled.ForEach(static one => one.Buffers.Add(MiB));
        stalled.ForEach(static one => one.Buffers.OnWaiting());

        var reading = idle.Buffers.WaitToReadAsync(default).AsTask();
        Assert.False(reading.IsCompleted);
        stalled.ForEach(static one => one.Dispose());

        await reading.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(ConnectionLimit.Http1Bytes, _budget.Connections.Used);
    }

    private static long Fill(MemoryAccount account, MemoryUse use)
    {
        while (account.TryAdd(use, 1024))
        {
        }

        return account.HeldFor(use);
    }
}
