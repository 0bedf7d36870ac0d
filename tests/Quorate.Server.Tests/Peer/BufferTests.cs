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
    public void Output_buffer_reuses_its_large_arrays_after_a_trim()
    {
        var output = new OutputBuffer(bytesMax: 1 << 20, OutputBuffer.CreatePool());
        var frame = new byte[16 << 10];
        SendAndTrim();
        var before = GC.GetAllocatedBytesForCurrentThread();

        SendAndTrim();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, frame.Length);
        Assert.Equal(0, output.Capacity);

        void SendAndTrim()
        {
            for (var i = 0; i < 9; i++)
            {
                Assert.True(output.TryAdd(frame));
            }

            output.Sent(output.Next().Length);
            output.Trim();
        }
    }

    [Fact]
    public void Output_buffers_that_share_a_pool_send_only_their_own_bytes()
    {
        var random = new Random(1);
        var pool = OutputBuffer.CreatePool();
        var connections = Enumerable.Range(0, 12)
            .Select(_ => (Output: new OutputBuffer(bytesMax: 300_000, pool), Unsent: new List<byte>())).ToArray();
        for (var step = 0; step < 10_000; step++)
        {
            var (output, unsent) = connections[random.Next(connections.Length)];
            var sending = output.Next();
            for (var writes = random.Next(3); writes > 0; writes--)
            {
                var bytes = new byte[random.Next(1 << random.Next(20))];
                Array.Fill(bytes, (byte)step);
                unsent.AddRange(output.TryAdd(bytes) ? bytes : []);
            }

            var sent = Math.Min(sending.Length, random.Next(200_000));
            Assert.True(sending.Span[..sent].SequenceEqual(unsent[..sent].ToArray()));
            unsent.RemoveRange(0, sent);
            output.Sent(sent);
            output.Trim();
            Assert.Equal(unsent.Count, output.Length);
        }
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

    // The test keeps each buffer alive, so that a garbage collection cannot free it.
    [Fact]
    public void Buffers_that_were_given_up_after_a_large_frame_are_reused_for_the_next()
    {
        var frame = new byte[1_400_000];
        var (output, input) = (new OutputBuffer(Array.MaxLength), new InputBuffer(bytesMax: 8 << 20));
        HashSet<Memory<byte>> sent = [], received = [];
        for (var count = 0; count < 5; count++)
        {
            Assert.True(output.TryAdd(frame));
            sent.Add(output.Next());
            output.Sent(frame.Length);
            Assert.True(output.Next().IsEmpty);

            while (input.Filled.Length < frame.Length)
            {
                input.Came(Math.Min(input.Free().Length, frame.Length - input.Filled.Length));
            }

            received.Add(input.Free());
            input.Used(frame.Length);
            Assert.Equal((0, 0), (output.Capacity, input.Capacity));
        }

        Assert.Equal((1, 1), (sent.Count, received.Count));
    }
}
