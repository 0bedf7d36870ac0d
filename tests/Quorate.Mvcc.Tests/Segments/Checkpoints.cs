using System.Buffers;

namespace Quorate.Mvcc.Tests;

/// <summary>Takes, stores and loads checkpoints as a node would.</summary>
internal static class Checkpoints
{
    public static StateMachineOptions Options(IRecordStore store, int segmentBytes = 1024, int cacheBytes = 4096) =>
        new StateMachineOptions
        {
            ChunkBytes = 1024,
            RetiredNodesMax = 1,
            PoisonFreedMemory = true,
            SegmentBytes = segmentBytes,
        }.WithStore(store, cacheBytes);

    /// <summary>Takes a checkpoint, switches the state to it, and returns its encoded metadata.</summary>
    public static byte[] Take(StateMachine state, bool rewrites = true)
    {
        using var checkpoint = state.BeginCheckpoint(rewrites);
        return Finish(checkpoint);
    }

    public static byte[] Finish(StateCheckpoint checkpoint)
    {
        while (checkpoint.Root is null)
        {
            checkpoint.Step(bytesMax: 4096);
        }

        checkpoint.Owner.Adopt(checkpoint);
        return Encode(checkpoint.Root);
    }

    public static byte[] Reclaim(StateMachine state)
    {
        var root = Take(state);
        for (var left = 1000; state.HasSegmentsToRewrite; root = Take(state))
        {
            Assert.True(left-- > 0, "rewriting does not come to an end");
        }

        return root;
    }

    public static StateMachine Load(byte[] root, StateMachineOptions options)
    {
        using var loader = new CheckpointLoader(Open(root, options), options);
        while (loader.Step())
        {
        }

        return loader.Complete();
    }

    public static byte[] Export(byte[] root, StateMachineOptions options)
    {
        using var export = new CheckpointExport(Open(root, options));
        var target = new ArrayBufferWriter<byte>();
        while (export.WriteNext(target, bytesMax: 200))
        {
        }

        Assert.Equal(export.Length, target.WrittenCount);
        return target.WrittenSpan.ToArray();
    }

    public static byte[] Import(byte[] snapshot, StateMachineOptions options)
    {
        using var import = new CheckpointImport(options);
        foreach (var piece in snapshot.Chunk(77))
        {
            import.Feed(piece);
        }

        return Encode(import.Complete());
    }

    private static byte[] Encode(CheckpointRoot root) => [.. root.Encode().SelectMany(piece => piece.ToArray())];

    private static Checkpoint Open(byte[] root, StateMachineOptions options)
    {
        using var stream = new MemoryStream(root);
        return new Checkpoint(CheckpointRoot.Read(stream.Read, options)!, options.Store!);
    }
}
