namespace Quorate.Architecture.Tests;

/// <summary>
/// Checks that required entries stay in the BannedSymbols.txt files. An analyzer enforces the bans themselves.
/// </summary>
public sealed class BannedSymbolsTests
{
    [Theory]
    [InlineData("M:System.IO.FileStream.Flush(System.Boolean);")]
    [InlineData("M:System.IO.RandomAccess.FlushToDisk(Microsoft.Win32.SafeHandles.SafeFileHandle);")]
    public void Flushes_that_ignore_a_failed_fsync_are_banned_in_every_project(string entry) => Assert.Contains(
        Repository.Lines("src/BannedSymbols.txt"), line => line.StartsWith(entry, StringComparison.Ordinal));

    [Theory]
    [InlineData("Quorate.Raft", "System.DateTime")]
    [InlineData("Quorate.Raft", "System.Random")]
    [InlineData("Quorate.Raft", "System.Guid.NewGuid")]
    [InlineData("Quorate.Raft", "System.IO")]
    [InlineData("Quorate.Raft", "System.Threading")]
    [InlineData("Quorate.Raft", "System.Collections.Generic.Dictionary")]
    [InlineData("Quorate.Raft", "System.Collections.Generic.HashSet")]
    [InlineData("Quorate.Mvcc", "System.DateTime")]
    [InlineData("Quorate.Mvcc", "System.Random")]
    [InlineData("Quorate.Mvcc", "System.Guid.NewGuid")]
    [InlineData("Quorate.Mvcc", "System.IO")]
    [InlineData("Quorate.Mvcc", "System.Threading.Tasks")]
    [InlineData("Quorate.Mvcc", "System.Threading.Thread")]
    [InlineData("Quorate.Mvcc", "System.Threading.Timer")]
    public void Clocks_randomness_files_and_threads_are_banned_in_deterministic_code(string project, string symbol)
    {
        var banned = Repository.Lines($"src/{project}/BannedSymbols.txt")
            .Where(line => line.Length > 2 && line[1] == ':')
            .Select(line => line[2..].Split(';')[0].Trim());

        // The symbol counts as banned if BannedSymbols.txt lists it, one of its members, or its enclosing type or
        // namespace.
        Assert.Contains(banned, name => name == symbol
            || name.StartsWith(symbol + ".", StringComparison.Ordinal)
            || name.StartsWith(symbol + "`", StringComparison.Ordinal)
            || name.StartsWith(symbol + "(", StringComparison.Ordinal)
            || symbol.StartsWith(name + ".", StringComparison.Ordinal));
    }
}
