using System.Collections;
using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Quorate.Client.Prefix;
using Quorate.Protocol;
using Quorate.Protocol.V1;

namespace Quorate.Client.Tests;

/// <summary>
/// Walks every path from a request or response to a <c>bytes</c> field, so that a new field or message cannot bypass
/// the prefix.
/// </summary>
public sealed class PrefixFieldTests
{
    private static readonly KeyPrefix Prefix = KeyPrefix.Of(new() { Prefix = "p/" })!;

    // Administration names stored keys. The client never calls Lock and Election, and builds both on the KV service.
    private static readonly string[] UnprefixedServices = ["Auth", "Policies", "Lock", "Election"];

    private static readonly string[] Keys =
    [
        "KeyValue.key", "RangeRequest.key", "RangeRequest.match", "PutRequest.key", "DeleteRangeRequest.key",
        "Compare.key", "WatchCreateRequest.key", "WatchCreateRequest.match", "LeaseTimeToLiveResponse.keys",
        "KeySpan.key", "Write.key", "Adjust.key", "Conflict.key", "PrefixCount.prefix", "ChangesRequest.key",
        "RangeAtRequest.key", "DiffRequest.key", "RevertRequest.key", "CopyRequest.source", "CopyRequest.destination",
        "PurgeRequest.key",
    ];

    private static readonly string[] RangeEnds =
    [
        "RangeRequest.range_end", "DeleteRangeRequest.range_end", "Compare.range_end", "WatchCreateRequest.range_end",
        "KeySpan.range_end", "ChangesRequest.range_end", "RangeAtRequest.range_end", "DiffRequest.range_end",
        "RevertRequest.range_end", "PurgeRequest.range_end",
    ];

    private static readonly string[] Neither =
    [
        "KeyValue.value", "PutRequest.value", "Compare.value", "Write.value", "CommitRequest.request_id",
        "ChangesRequest.cursor", "ChangesResponse.cursor", "RangeAtRequest.cursor", "RangeAtResponse.cursor",
        "DiffRequest.cursor", "DiffResponse.cursor", "EditPart.cursor", "EditOptions.preview",
        "EditOptions.request_id",
        "EditResponse.preview", "SnapshotResponse.blob",
    ];

    private static IEnumerable<MethodDescriptor> Methods =>
        from type in typeof(RangeRequest).Assembly.GetTypes()
        let service = type.GetProperty("Descriptor")?.GetValue(null) as ServiceDescriptor
        where service is not null && !UnprefixedServices.Contains(service.Name)
        from method in service.Methods
        select method;

    [Fact]
    public void Every_bytes_field_is_classified()
    {
        var fields = Methods.SelectMany(static method => new[] { method.InputType, method.OutputType })
            .SelectMany(static message => PathsFrom(message, [])).Select(static path => NameOf(path[^1]));

        Assert.Equal(Keys.Concat(RangeEnds).Concat(Neither).Order(), fields.Distinct().Order());
    }

    [Fact]
    public void Every_key_of_a_request_gets_the_prefix() => Assert.All(
        Methods.SelectMany(static method => PathsFrom(method.InputType, [])),
        static path => Check(path, typeof(PrefixedRequests), nameof(PrefixedRequests.AddTo), from: "", to: "p/"));

    [Fact]
    public void Every_key_of_a_response_loses_the_prefix() => Assert.All(
        Methods.SelectMany(static method => PathsFrom(method.OutputType, [])),
        static path =>
            Check(path, typeof(PrefixedResponses), nameof(PrefixedResponses.RemoveFrom), from: "p/", to: ""));

    [Theory]
    [InlineData("a/b/", "*/x", 0, "a/b/*/x", 0)]
    [InlineData("a*/", "**", 0, @"a\*/**", 0)]
    [InlineData("app", "**/x", 0, "", 0)]
    [InlineData("a/b/c", "", 1, "", 3)]
    public void Filters_apply_after_the_prefix(string prefix, string match, int depth, string sentMatch, int sentDepth)
    {
        var request = new RangeRequest
        {
            Key = KeyPrefix.Zero,
            RangeEnd = KeyPrefix.Zero,
            Match = ByteString.CopyFromUtf8(match),
            FolderDepth = depth,
        };

        var sent = KeyPrefix.Of(new() { Prefix = prefix })!.AddTo(request);

        Assert.Equal((sentMatch, sentDepth), (sent.Match.ToStringUtf8(), sent.FolderDepth));
    }

    [Theory]
    [InlineData("p/a", "", "a", "")]
    [InlineData("p/a", "p/c", "a", "c")]
    [InlineData("a", "p/c", "\0", "c")]
    [InlineData("p/a", "z", "a", "\0")]
    [InlineData("p/", "p0", "\0", "\0")]
    [InlineData("\0", "\0", "\0", "\0")]
    [InlineData("p/", "", null, null)]
    [InlineData("a", "p/\0", null, null)]
    [InlineData("p0", "\0", null, null)]
    public void Stored_range_is_narrowed_to_the_prefix(string key, string end, string? ownKey, string? ownEnd)
    {
        var part = Prefix.Narrow(ByteString.CopyFromUtf8(key), ByteString.CopyFromUtf8(end));

        Assert.Equal((ownKey, ownEnd), (part?.Key.ToStringUtf8(), part?.End.ToStringUtf8()));
    }

    [Fact]
    public void Reservations_outside_the_prefix_are_omitted_and_pins_are_kept()
    {
        KeySpan outside = new() { Key = ByteString.CopyFromUtf8("q") }, own = new() { Key = Prefix.Add(outside.Key) };
        var description = new DescribeResponse
        {
            Claims =
            {
                new Claim { Label = "pin" },
                new Claim { Label = "outside", Spans = { outside } },
                new Claim { Label = "both", Spans = { own, outside } },
            },
        };

        var claims = Prefix.RemoveFrom(description).Claims;

        Assert.Equal([("pin", 0), ("both", 1)], claims.Select(static claim => (claim.Label, claim.Spans.Count)));
    }

    private static string NameOf(FieldDescriptor field) => $"{field.ContainingType.Name}.{field.Name}";

    // A field may repeat once, which covers nested transactions.
    private static IEnumerable<FieldDescriptor[]> PathsFrom(MessageDescriptor message, FieldDescriptor[] path) =>
        message.Fields.InDeclarationOrder().SelectMany(field => field.FieldType switch
        {
            FieldType.Bytes => [[.. path, field]],
            FieldType.Message when path.Count(one => one == field) < 2 =>
                PathsFrom(field.MessageType, [.. path, field]),
            _ => Enumerable.Empty<FieldDescriptor[]>(),
        });

    private static void Check(FieldDescriptor[] path, Type converter, string method, string from, string to)
    {
        var original = Build(path, from);
        var before = original.ToByteString();

        var converted = (IMessage)converter.GetMethod(method, BindingFlags.Public | BindingFlags.Static)!
            .MakeGenericMethod(original.GetType()).Invoke(null, [Prefix, original])!;

        var expected = ValueOf(path[^1], Neither.Contains(NameOf(path[^1])) ? from : to);
        var actual = (ByteString)path.Aggregate((object)converted, static (at, field) => Get((IMessage)at, field));
        Assert.True(expected == actual, $"{string.Join(" > ", path.Select(NameOf))} is '{actual.ToStringUtf8()}'");
        Assert.Equal(before, original.ToByteString());
    }

    // Creates the messages along a path, and sets all their bytes fields.
    private static IMessage Build(ReadOnlySpan<FieldDescriptor> path, string prefix)
    {
        var type = path[0].ContainingType;
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder().Where(static one => one.FieldType == FieldType.Bytes))
        {
            Set(message, field, ValueOf(field, prefix));
        }

        if (path.Length > 1)
        {
            Set(message, path[0], Build(path[1..], prefix));
        }

        return message;
    }

    private static ByteString ValueOf(FieldDescriptor field, string prefix) =>
        ByteString.CopyFromUtf8(prefix + (RangeEnds.Contains(NameOf(field)) ? "z" : "k"));

    private static object Get(IMessage message, FieldDescriptor field) =>
        field.IsRepeated ? ((IList)field.Accessor.GetValue(message))[0]! : field.Accessor.GetValue(message);

    private static void Set(IMessage message, FieldDescriptor field, object value)
    {
        if (field.IsRepeated)
        {
            ((IList)field.Accessor.GetValue(message)).Add(value);
        }
        else
        {
            field.Accessor.SetValue(message, value);
        }
    }
}
