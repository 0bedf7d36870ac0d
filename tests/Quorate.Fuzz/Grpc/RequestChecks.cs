using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Gateway;

namespace Quorate.Fuzz.Grpc;

/// <summary>Decodes requests, and checks that every member could read a validated request back from the log.</summary>
internal static class RequestChecks
{
    /// <summary>Checks a TxnRequest, which also covers the puts, ranges and deletes inside it.</summary>
    public static bool Txn(byte[] input) =>
        Protobuf.TryParse(TxnRequest.Parser, input) is { } request && Check(KvRequests.ToCommand(request));

    /// <summary>Checks a CommitRequest of the Transactions service.</summary>
    public static bool Commit(byte[] input) =>
        Protobuf.TryParse(Protocol.V1.CommitRequest.Parser, input) is { } request
        && Check(TransactionMessages.ToCommand(request));

    /// <summary>Checks a stream of TxnRequests in the gateway's JSON format.</summary>
    public static bool Json(byte[] input)
    {
        var values = new JsonValues(PipeReader.Create(new ReadOnlySequence<byte>(input)), bytesMax: 4 << 10);
        try
        {
            while (values.ReadAsync(CancellationToken.None).AsTask().GetAwaiter().GetResult() is { } document)
            {
                using (document)
                {
                    CheckJson(document.RootElement);
                }
            }

            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    // Checks that a request survives a round trip through protobuf's JSON formatter and the gateway's JSON parser.
    // Comparing that parser with protobuf's own would not work: the gateway accepts more inputs, and does not round
    // large numbers.
    private static void CheckJson(JsonElement json)
    {
        var request = (TxnRequest)JsonRequests.Fill(new TxnRequest(), json);
        Check(KvRequests.ToCommand(request));
        using var formatted = JsonDocument.Parse(JsonFormatter.Default.Format(request), new() { MaxDepth = 200 });
        try
        {
            FindingException.ThrowUnless(
                request.Equals(JsonRequests.Fill(new TxnRequest(), formatted.RootElement)),
                "The gateway misreads protobuf's JSON.");
        }
        catch (RpcException rejection)
        {
            throw new FindingException("The gateway rejects protobuf's JSON.", rejection);
        }
    }

    private static bool Check(Command command)
    {
        if (CommandValidator.Validate(command) is not null)
        {
            return false;
        }

        var bytes = CommandCodec.ToBytes(command);
        FindingException.ThrowUnless(
            CommandCodec.TryRead(bytes.AsMemory(), out var read, out var error),
            $"A valid command cannot be read from the log: {error}");
        FindingException.ThrowUnless(CommandCodec.ToBytes(read).SequenceEqual(bytes), "The log changes a command.");
        return true;
    }
}
