namespace Quorate.Server.Tests.Peer;

public sealed class BufferTests
{
    [Fact]
    public void Output_buffer_accepts_bytes_up_to_its_limit_while_a_send_is_in_progress()
    {
        var output = new OutputBuffer(bytesMax: 10);
        Assert.True(output.TryAdd([1, 2, 3]));
        Assert.Equal([1, 2, 3], output.Next().ToArray());

        Assert.True(output.TryAdd([4, 5]));
        Assert.True(output.TryAdd([6, 7]));
        Assert.False(output.TryAdd([8, 9, 10, 11]));
        output.Sent(2);
        Assert.Equal([3], output.Next().ToArray());
        output.Sent(1);

        Assert.Equal([4, 5, 6, 7], output.Next().ToArray());
        output.Sent(4);
        Assert.Equal(0, output.Length);
        Assert.True(output.Next().IsEmpty);
    }

    [Fact]
    public void Input_buffer_grows_only_up_to_its_size_limit()
    {
        var input = new InputBuffer(bytesMax: InputBuffer.FirstBytes * 3);
        var came = 0;
        while (!input.Free().IsEmpty)
        {
            var room = input.Free();
            room.Span.Fill((byte)came);
            input.Came(room.Length);
            came += room.Length;
        }

        Assert.Equal(InputBuffer.FirstBytes * 3, came);
        Assert.Equal(came, input.Filled.Length);
    }

    [Fact]
    public void Input_buffer_preserves_unconsumed_bytes_when_it_reclaims_space()
    {
        var input = new InputBuffer(bytesMax: InputBuffer.FirstBytes);
        byte next = 0;
        byte expected = 0;
        var isWhole = true;
        for (var round = 0; round < 10_000; round++)
        {
            var free = input.Free();
            var room = free[..Math.Min(1000, free.Length)];
            foreach (ref var value in room.Span)
            {
                value = next++;
            }

            input.Came(room.Length);
            var used = input.Filled.Length - (input.Filled.Length % 777);
            foreach (var value in input.Filled[..used])
            {
                isWhole &= value == expected++;
            }

            input.Used(used);
        }

        Assert.True(isWhole);
    }
}
