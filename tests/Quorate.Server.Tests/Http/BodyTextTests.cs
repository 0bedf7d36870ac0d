using System.Net;
using System.Text;
using Quorate.Mvcc;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Tests.Http;

/// <summary>Bodies that begin with a byte order mark, as tools on Windows write them.</summary>
public sealed class BodyTextTests
{
    private const string Text = """{"a":"é"}""";

    public static TheoryData<string, byte[]> Marked => new()
    {
        { "UTF-8", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Text)] },
        { "UTF-16", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Text)] },
        { "UTF-16, the other way round", [
            .. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(Text)] },
        { "UTF-16 of which only the mark is left", [.. Encoding.Unicode.Preamble, .. Encoding.UTF8.GetBytes(Text)] },
    };

    [Theory]
    [MemberData(nameof(Marked))]
    public async Task Post_to_the_key_route_accepts_a_body_with_a_byte_order_mark(string form, byte[] body)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.SendAsync(HttpMethod.Post, "/key", new ByteArrayContent(body));

        Assert.Equal((form, HttpStatusCode.OK), (form, answer.Status));
        var put = Assert.IsType<PutCommand>(Assert.Single(api.Member.Proposed));
        Assert.Equal("a=é", $"{Encoding.UTF8.GetString(put.Key.Span)}={Encoding.UTF8.GetString(put.Value.Span)}");
    }

    [Theory]
    [InlineData("/members", """{"name":"n9","address":"127.0.0.1:22380"}""")]
    [InlineData("/join", """{"id":"n9","addr":"127.0.0.1:22380"}""")]
    [InlineData("/join", "nodeId=n9&raftPort=22380")]
    [InlineData("/compact", """{"revision":1}""")]
    [InlineData("/leader", """{"to":"n2"}""")]
    public async Task All_text_bodies_accept_a_byte_order_mark(string target, string text)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.PostAsync(target, $"\ufeff{text}");

        Assert.Equal((target, HttpStatusCode.OK), (target, answer.Status));
    }

    [Fact]
    public async Task Value_that_starts_with_a_byte_order_mark_is_stored_unchanged()
    {
        await using var api = await ApiUnderTest.StartAsync();
        byte[] value = [0xef, 0xbb, 0xbf, 1];

        await api.SendAsync(HttpMethod.Put, "/key/a", new ByteArrayContent(value));

        Assert.Equal(value, Assert.IsType<PutCommand>(Assert.Single(api.Member.Proposed)).Value.ToArray());
    }

    [Theory]
    [InlineData(new byte[] { 0xff, 0xfe, (byte)'{', 0, 0, 0xd8 })]
    [InlineData(new byte[] { 0xff, 0xfe, (byte)'{', 0, (byte)'}' })]
    [InlineData(new byte[] { 0xff, 0xfe })]
    [InlineData(new byte[] { 0xef, 0xbb, 0xbf })]
    public void Invalid_text_after_a_byte_order_mark_is_an_error_and_not_an_exception(byte[] body) =>
        Assert.NotNull(KeyPairReader.Read(BodyText.ToUtf8(body), base64: false, []));
}
