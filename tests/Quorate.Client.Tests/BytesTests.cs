using Quorate.Client.Calls;

namespace Quorate.Client.Tests;

/// <summary>Conversions to <c>Bytes</c>, prefix ranges, and the parsing of endpoint addresses.</summary>
public sealed class BytesTests
{
    [Fact]
    public void Strings_arrays_and_spans_convert_to_equal_Bytes_values()
    {
        Bytes text = "grüße";
        Bytes array = "grüße"u8.ToArray();
        Bytes span = "grüße"u8;

        Assert.Equal(text, array);
        Assert.True(array == span && text.GetHashCode() == span.GetHashCode());
        Assert.Equal("grüße", span.ToString());
        Assert.Equal(default, Bytes.Empty);
        Assert.True((Bytes)"a" < "b" && (Bytes)"a" < "aa" && (Bytes)new byte[] { 0xff } > "z");
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("users/", "users0")]
    public void Prefix_range_ends_at_the_successor_of_the_prefix(string prefix, string end) =>
        Assert.Equal(KeyRange.Between(prefix, end), KeyRange.Prefix(prefix));

    [Fact]
    public void Range_end_of_a_prefix_skips_trailing_0xFF_bytes()
    {
        Assert.Equal(
            new Bytes(Google.Protobuf.ByteString.CopyFrom(2)), KeyRange.Prefix(new byte[] { 1, 0xff, 0xff }).End);
        Assert.Equal(KeyRange.From(new byte[] { 0xff }), KeyRange.Prefix(new byte[] { 0xff }));
        Assert.Equal(KeyRange.All, KeyRange.Prefix(""));
    }

    [Theory]
    [InlineData("localhost", "http://localhost:2379/")]
    [InlineData("10.0.0.1:80", "http://10.0.0.1/")]
    [InlineData("http://n1:22379/", "http://n1:22379/")]
    [InlineData("[::1]:2379", "http://[::1]:2379/")]
    public void Endpoints_are_hosts_with_ports_or_urls(string text, string url) =>
        Assert.Equal(url, EndpointAddress.Parse(text).Url.AbsoluteUri);

    [Theory]
    [InlineData("")]
    [InlineData("ftp://n1:2379")]
    [InlineData("http://n1:2379/v3")]
    [InlineData("n1:port")]
    public void Invalid_endpoint_throws_an_ArgumentException_that_quotes_it(string text) =>
        Assert.Contains($"'{text}'", Assert.Throws<ArgumentException>(() => EndpointAddress.Parse(text)).Message);
}
