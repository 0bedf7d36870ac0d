using System.Runtime.CompilerServices;

namespace Quorate.TestKit;

/// <summary>
/// A recorded list of names that other programs depend on. It is kept next to the test in <c>surface/NAME.txt</c>, one
/// name per line. <c>QUORATE_REWRITE=1</c> adds new names but never removes any.
/// </summary>
public static class GoldenList
{
    /// <summary>
    /// Fails if <paramref name="actual"/> lacks an entry of the recorded list, or has an entry that the list lacks.
    /// </summary>
    public static void Verify(string name, IEnumerable<string> actual, [CallerFilePath] string test = "") => VerifyFile(
        Path.Combine(Path.GetDirectoryName(test)!, "surface", $"{name}.txt"),
        actual,
        addsNew: Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1");

    /// <summary>
    /// Like <see cref="Verify"/>, for any file. <paramref name="addsNew"/> records new entries instead of failing.
    /// </summary>
    public static void VerifyFile(string path, IEnumerable<string> actual, bool addsNew)
    {
        var current = actual.ToHashSet();
        var recorded = File.Exists(path) ? File.ReadAllLines(path) : [];
        var (missing, added) = (recorded.Except(current).ToArray(), current.Except(recorded).ToArray());
        if (addsNew && added.Length > 0)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, Lines([.. recorded, .. added]));
        }

        Assert.True(
            missing.Length == 0,
            $"These entries of {path} were removed or changed. Programs depend on them, so restore them; a new name "
            + $"can be added beside the old one.\n{Lines(missing)}");
        Assert.True(
            addsNew || added.Length == 0,
            $"These entries are not in {path} yet. If they are meant to stay for good, add them with "
            + $"`QUORATE_REWRITE=1 dotnet test --filter SurfaceTests` and commit the file.\n{Lines(added)}");
    }

    private static string Lines(IEnumerable<string> entries) =>
        string.Concat(entries.Order(StringComparer.Ordinal).Select(static entry => $"{entry}\n"));
}
