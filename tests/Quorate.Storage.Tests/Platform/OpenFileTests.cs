namespace Quorate.Storage.Tests.Platform;

/// <summary>
/// Tests replacing, renaming and deleting a file that a reader still has open. On Windows, these operations need
/// special system calls.
/// </summary>
public sealed class OpenFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("quorate-open-").FullName;
    private readonly RealFileSystem _files = new();

    [Fact]
    public void Reader_keeps_the_old_content_of_a_replaced_file()
    {
        AtomicFile.Write(_files, _folder, "file", "old"u8);
        using var reader = _files.Open(Path.Join(_folder, "file"), writable: false);

        AtomicFile.Write(_files, _folder, "file", "newer"u8);

        Assert.Equal("old"u8, DamageCheck.ReadAll(reader));
        Assert.Equal("newer", File.ReadAllText(Path.Join(_folder, "file")));
    }

    [Fact]
    public void Open_file_stays_readable_after_it_is_renamed_and_deleted()
    {
        AtomicFile.Write(_files, _folder, "file", "old"u8);
        using (var reader = _files.Open(Path.Join(_folder, "file"), writable: false))
        {
            _files.Rename(Path.Join(_folder, "file"), Path.Join(_folder, "other"));
            _files.Delete(Path.Join(_folder, "other"));

            Assert.Equal("old"u8, DamageCheck.ReadAll(reader));
        }

        Assert.Empty(_files.List(_folder));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
