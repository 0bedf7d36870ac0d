using System.IO.Compression;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Server.Api.Grpc;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Fuzz.Grpc;

/// <summary>
/// Fuzzes the components of the gRPC API that are not generated code. Each input is split into chunks. A chunk's first
/// byte selects a component, and the remaining bytes are passed to that component.
/// </summary>
internal sealed class GrpcTarget : IFuzzTarget
{
    private const int InflatedBytesMax = 1 << 20, ChunksMax = 16;

    private static readonly Part[] Parts =
    [
        new(RequestChecks.Txn, SampleMessages.Txn.ToByteArray()),
        new(RequestChecks.Commit, SampleMessages.Commit.ToByteArray()),
        new(RequestChecks.Json, Encoding.UTF8.GetBytes($"{SampleMessages.Txn}\n{{\"compare\":[{{\"lease\":3e1}}]}}")),
        new(ResponseChecks.Range, SampleMessages.Range.ToByteArray()),
        new(ResponseChecks.Watch, SampleMessages.Watch.ToByteArray()),
        new(FramingChecks.Unary, [3, .. Message(SampleMessages.Put.ToByteArray())]),
        new(FramingChecks.Stream, [3, .. Message(SampleMessages.Put.ToByteArray()), .. Message([])]),
        new(Gzip, Compress(SampleMessages.Txn.ToByteArray())),
        new(static input => GrpcTimeout.DeadlineOf(Encoding.Latin1.GetString(input)) is not null, [.. "500m"u8]),
    ];

    // Combine the samples for all fuzzed components into one seed input. Separate seeds would delay the later
    // components, because AFL++ spends thousands of runs on each seed before it picks the next.
    public IEnumerable<byte[]> Seeds() =>
        [Chunks.Join(Parts.Select(static (part, index) => (byte[])[(byte)index, .. part.Seed]))];

    public bool Run(byte[] input) => Chunks.Split(input).Take(ChunksMax)
        .Count(static chunk => chunk is not [var part, .. var rest] || !Parts[part % Parts.Length].Run(rest)) == 0;

    private static bool Gzip(byte[] input)
    {
        try
        {
            var inflated = new GzipRequests(InflatedBytesMax).CreateDecompressionStream(new MemoryStream(input));
            FindingException.ThrowUnless(inflated.Length <= InflatedBytesMax, "A message exceeds the size limit.");
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    private static byte[] Compress(byte[] message)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(message);
        }

        return packed.ToArray();
    }

    private sealed record Part(Func<byte[], bool> Run, byte[] Seed);
}
