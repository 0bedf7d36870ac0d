using System.Buffers;
using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Cli.Errors;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>raft-status</c>: prints one node's Raft state, formatted as the Permazen database does.</summary>
internal static class RaftStatusCommand
{
    public static RaftVerb Create(Func<ITransaction?>? open)
    {
        var command = new Command("raft-status", "Show one node's Raft state in detail.");
        return new RaftVerb(command, async (_, call, cancellationToken) =>
        {
            var status = await call.GetStatusAsync(cancellationToken);
            var list = await call.Client.Admin.GetMembersAsync(status.Endpoint, cancellationToken);
            if (call.WantsJson)
            {
                call.Context.Out.WriteLine(ToJson(status.Json, list));
            }
            else
            {
                var report = new RaftStatusReport(call.Context.Out, status, list);
                report.Print(call.Context.Time.GetLocalNow());
                var known = await DescribeAsync(call, list.Header.Endpoint, cancellationToken);
                report.PrintTransactions(open?.Invoke(), known);
            }

            return ExitCodes.Ok;
        })
        {
            Details = "Shows the node's settings, members, log position and role, and the open\n"
                + "transactions: this shell's own, and all that hold a pin or have priority.",
        };
    }

    // Returns null on failure, for example on an unconfigured node, so that the rest of the status is still printed.
    private static async Task<TransactionsAnswer?> DescribeAsync(
        ClientCall call, string endpoint, CancellationToken cancellationToken)
    {
        await using var client = new QuorateClient(call.Options.ForReported([endpoint]).ToClientOptions());
        await client.ResolveEndpointsAsync(cancellationToken);
        try
        {
            return await client.Transactions.DescribeAsync(cancellationToken);
        }
        catch (QuorateException)
        {
            return null;
        }
    }

    // Combines the node's status document with its member list.
    private static string ToJson(string status, MemberList list)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WritePropertyName("status");
            json.WriteRawValue(status);
            json.WritePropertyName("members");
            JsonSerializer.Serialize(json, list.Members, MembersJson.Default.IReadOnlyListMemberDetails);
            json.WriteBoolean("changing", list.IsChanging);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}

/// <summary>Writes members with the field names of the HTTP API.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<MemberDetails>))]
internal sealed partial class MembersJson : JsonSerializerContext;
