using System.Text;

namespace Quorate.Storage.Tests;

public sealed class ClientPortFileTests
{
    private const string Directory = "/data";
    private readonly MemoryFileSystem _files = new();

    public ClientPortFileTests() => _files.CreateDirectory(Directory);

    [Fact]
    public void Read_returns_the_most_recently_saved_port()
    {
        Assert.Null(ClientPortFile.Read(_files, Directory));

        ClientPortFile.Write(_files, Directory, 41234);
        Assert.Equal(41234, ClientPortFile.Read(_files, Directory));

        ClientPortFile.Write(_files, Directory, 7);
        Assert.Equal(7, ClientPortFile.Read(_files, Directory));
        Assert.Equal([ClientPortFile.Name], _files.List(Directory));
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("65536")]
    [InlineData("-1")]
    [InlineData("7000 and more")]
    public void Invalid_port_is_treated_as_missing(string text)
    {
        using (var file = _files.Create($"{Directory}/{ClientPortFile.Name}"))
        {
            file.Write(0, Encoding.ASCII.GetBytes(text));
        }

        Assert.Null(ClientPortFile.Read(_files, Directory));
    }
}
