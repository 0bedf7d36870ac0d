using Xunit;

namespace Quorate.Raft.Tests;

public sealed class NodeIdTests
{
    [Theory]
    [InlineData("n1f", 0x1f)]
    [InlineData("1f", 0x1f)]
    [InlineData("000000000000001F", 0x1f)]
    [InlineData("nffffffffffffffff", ulong.MaxValue)]
    public void Id_is_parsed_in_its_common_formats(string text, ulong value)
    {
        Assert.True(NodeId.TryParse(text, out var id));
        Assert.Equal(new NodeId(value), id);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n")]
    [InlineData("-")]
    [InlineData("0")]
    [InlineData("nn1")]
    [InlineData("0x1f")]
    [InlineData("n1g")]
    [InlineData(" 1f")]
    [InlineData("10000000000000000")]
    public void Invalid_id_is_rejected(string text)
    {
        Assert.False(NodeId.TryParse(text, out _));
    }

    [Theory]
    [InlineData(0x8d4f2a6b1c3e5f70, "8d4f2a6b1c3e5f70")]
    [InlineData(0x4f2a6b1c3e5f70, "004f2a6b1c3e5f70")]
    [InlineData(0x1000, "0000000000001000")]
    [InlineData(3, "n3")]
    [InlineData(0, "-")]
    public void An_id_of_a_member_is_shown_as_sixteen_digits(ulong value, string text) =>
        Assert.Equal(text, new NodeId(value).ToString());
}
