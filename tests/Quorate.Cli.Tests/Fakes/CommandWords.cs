namespace Quorate.Cli.Tests.Fakes;

internal static class CommandWords
{
    private const char ProtectedSpace = '\uFFFF';

    /// <summary>Splits a command line at spaces, except those in the path of the temporary directory.</summary>
    public static string[] Split(string line)
    {
        var folder = Path.GetTempPath();
        var words = line.Replace(folder, folder.Replace(' ', ProtectedSpace), StringComparison.Ordinal)
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return Array.ConvertAll(words, static word => word.Replace(ProtectedSpace, ' '));
    }
}
