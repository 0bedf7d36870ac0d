using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Client.Tests;

/// <summary>Results can be serialized, for example by returning them from a web endpoint.</summary>
public sealed partial class JsonTests
{
    private static readonly AnswerHeader Header = new("a:1", ulong.MaxValue, 2, 3, 4);
    private static readonly KeyValue Binary = new("gr\u00fc\u00df", new byte[] { 0xff, 0, 1 }, 1, 2, 3, new LeaseId(4));
    private static readonly KeyRange Range = KeyRange.From(new byte[] { 0xfe });

    private static readonly JsonSerializerOptions[] Serializers =
    [
        JsonSerializerOptions.Default, JsonSerializerOptions.Web, Generated.Default.Options,
    ];

    [Fact]
    public void Text_is_serialized_as_a_json_string_and_binary_data_as_base64()
    {
        Assert.Equal(
            """{"key":"k","value":{"base64":"/wAB"},"createRevision":1,"modRevision":2,"version":3,"lease":"""
            + """{"value":4}}""",
            JsonSerializer.Serialize(Binary with { Key = "k" }, JsonSerializerOptions.Web));
    }

    [Fact]
    public void Results_survive_a_round_trip()
    {
        var change = new WatchEvent(WatchEventKind.Delete, Binary with { Value = default }, Binary);
        var conflict = new TransactionConflict(Range, Binary.Value, IsDeleted: true, 1, 2) { Label = "l" };
        foreach (var options in Serializers)
        {
            var watch = RoundTrip(new WatchAnswer(Header, [change]), options);
            var conflicts = RoundTrip(new ConflictsAnswer(Header, 1, 2, [("p/", 7)], [conflict]), options);
            var role = RoundTrip(new RoleAnswer(Header, [new(Range, KeyAccess.Write)]), options);

            Assert.Equal((Header, change), (watch.Header, Assert.Single(watch.Events)));
            Assert.Equal(("p/", 7), Assert.Single(conflicts.Prefixes));
            Assert.Equal([conflict], conflicts.Recent);
            Assert.Equal([new(Range, KeyAccess.Write)], role.Permissions);
            Assert.Equal(Binary, RoundTrip(new Dictionary<Bytes, KeyValue> { ["k"] = Binary }, options)["k"]);
        }
    }

    [Fact]
    public void Responses_of_a_transaction_keep_their_types()
    {
        var put = new PutAnswer(Header, Binary);
        var txn = new TxnAnswer(Header, Succeeded: true,
        [
            new GetAnswer(Header, [Binary], 1, More: false), new DeleteAnswer(Header, 2, []),
            new TxnAnswer(Header, Succeeded: false, [put]), put with { Previous = null },
        ]);
        foreach (var options in Serializers)
        {
            var answers = RoundTrip(txn, options).Answers;

            Assert.Equal(Binary, Assert.IsType<GetAnswer>(answers[0]).First);
            Assert.Equal(2, Assert.IsType<DeleteAnswer>(answers[1]).Deleted);
            Assert.Equal([put], Assert.IsType<TxnAnswer>(answers[2]).Answers);
            Assert.Equal(txn.Answers[3], answers[3]);
        }
    }

    [Theory]
    [InlineData("1")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"base64":"?"}""")]
    [InlineData("""{"base64":"AA==","more":1}""")]
    public void Deserializing_Bytes_from_an_unsupported_json_shape_throws(string json) =>
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<Bytes>(json));

    private static T RoundTrip<T>(T value, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize<T>(JsonSerializer.Serialize(value, options), options)!;

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
    [JsonSerializable(typeof(WatchAnswer))]
    [JsonSerializable(typeof(ConflictsAnswer))]
    [JsonSerializable(typeof(RoleAnswer))]
    [JsonSerializable(typeof(TxnAnswer))]
    [JsonSerializable(typeof(Dictionary<Bytes, KeyValue>))]
    private sealed partial class Generated : JsonSerializerContext;
}
