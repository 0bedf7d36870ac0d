using Grpc.Core;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Tests.Grpc;

public sealed class CountedMessagesTests
{
    // If a message's memory were released before the message is sent, other reads could reserve it while the message is
    // still being copied. Actual memory use would then exceed the budget.
    [Fact]
    public async Task Memory_for_a_streamed_range_message_stays_reserved_until_it_is_sent()
    {
        var budget = new MemoryBudget(MemoryBudget.MinBytes);
        using var account = new MemoryAccount(budget);
        using var memory = new MemoryReservation(account);
        var stats = new MethodStats("/a/b", MethodType.ServerStreaming);
        var writer = new CountedMessages.Writer<EncodedRange>(new Discarding(), stats, memory, static _ => { });
        Assert.True(memory.TryReserve(1 << 20));

        await writer.WriteAsync(new EncodedRange(bytesMax: 1 << 20));
        Assert.Equal(1 << 20, budget.Used);

        memory.OnSent();
        Assert.Equal(0, budget.Used);
    }

    private sealed class Discarding : IServerStreamWriter<EncodedRange>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(EncodedRange message) => Task.CompletedTask;
    }
}
