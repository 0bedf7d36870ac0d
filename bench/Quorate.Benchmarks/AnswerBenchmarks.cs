using System.Buffers;
using BenchmarkDotNet.Attributes;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Benchmarks;

/// <summary>Compares encoding a response through generated messages and through the hand-written marshaller.</summary>
[MemoryDiagnoser]
public class AnswerBenchmarks
{
    private readonly byte[] _key = new byte[16];
    private readonly byte[] _value = new byte[256];
    private readonly Output _output = new();

    [Params(1, 1000)]
    public int Keys { get; set; }

    private StoredKeyValue Stored => new() { Key = _key, Value = _value, ModRevision = new Revision(7), Version = 1 };

    [Benchmark(Baseline = true)]
    public void Generated()
    {
        var answer = new Protocol.RangeResponse();
        for (var i = 0; i < Keys; i++)
        {
            answer.Kvs.Add(KvResponses.Of(Stored));
        }

        _output.SetPayloadLength(answer.CalculateSize());
        answer.WriteTo(_output.GetBufferWriter());
        _output.Complete();
    }

    [Benchmark]
    public void Encoded()
    {
        var answer = new EncodedRange(long.MaxValue);
        for (var i = 0; i < Keys; i++)
        {
            answer.TryTake(Stored);
        }

        EncodedRange.Serialize(answer, _output);
    }

    private sealed class Output : SerializationContext
    {
        private readonly ArrayBufferWriter<byte> _bytes = new();

        public override IBufferWriter<byte> GetBufferWriter() => _bytes;

        public override void Complete() => _bytes.ResetWrittenCount();
    }
}
