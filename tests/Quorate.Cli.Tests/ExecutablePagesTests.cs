using Quorate.Cli.Serve;

namespace Quorate.Cli.Tests;

/// <summary>Releasing a modified page would lose its content, so only unmodified mappings are chosen.</summary>
public sealed class ExecutablePagesTests
{
    [Theory]
    [InlineData("r-xp", "/opt/my bin/quorate", 0, 0, true)]
    [InlineData("r--p", "/opt/my bin/quorate", 0, 0, true)]
    [InlineData("r--p", "/opt/my bin/quorate", 4, 0, false)]
    [InlineData("r--p", "/opt/my bin/quorate", 0, 4, false)]
    [InlineData("rw-p", "/opt/my bin/quorate", 0, 0, false)]
    [InlineData("r-xp", "/opt/my bin/quorate.so", 0, 0, false)]
    public void Only_unmodified_read_only_mappings_of_the_executable_are_released(
        string access, string file, int anonymous, int swapped, bool isReleased)
    {
        string[] smaps =
        [
            $"1000-a000 {access} 00000000 fe:01 42                   {file}", "Rss:                  36 kB",
            $"Anonymous:             {anonymous} kB", $"Swap:                  {swapped} kB",
            "a000-b000 r--p 00000000 00:00 0 ", "Anonymous:             0 kB", "Swap:                  0 kB",
        ];

        var found = ExecutablePages.FindUnmodified(smaps, "/opt/my bin/quorate");

        Assert.Equal(isReleased ? [(0x1000u, 0xa000u)] : [], found.Select(one => ((uint)one.Start, (uint)one.End)));
    }
}
