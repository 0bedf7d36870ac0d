namespace Quorate.Load.Tests;

public sealed class WatchMessagesTests
{
    // Two gRPC watch responses. The first has a two-byte header field and two events; the second has only one event.
    private static readonly byte[] Stream =
        [0, 0, 0, 0, 9, 0x0A, 2, 7, 7, 0x5A, 1, 0x5A, 0x5A, 0, 0, 0, 0, 0, 3, 0x5A, 1, 9];

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(15)]
    [InlineData(100)]
    public void Events_are_counted_wherever_the_input_is_split(int piece)
    {
        var messages = new WatchMessages();

        foreach (var part in Stream.Chunk(piece))
        {
            messages.Take(part);
        }

        Assert.Equal((2, 3), (messages.Messages, messages.Events));
    }
}
