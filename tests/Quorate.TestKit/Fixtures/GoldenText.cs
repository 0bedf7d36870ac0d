namespace Quorate.TestKit;

/// <summary>Expected text in a golden file. <c>QUORATE_REWRITE=1</c> regenerates it; review the diff.</summary>
public static class GoldenText
{
    /// <summary>Asserts that <paramref name="actual"/> matches the file.</summary>
    /// <param name="path">The file, among the sources of the tests.</param>
    /// <param name="actual">What the code gives now.</param>
    public static void Demand(string path, string actual)
    {
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, actual);
            return;
        }

        Assert.True(File.Exists(path), $"{path} is not there yet: QUORATE_REWRITE=1 writes it");
        Assert.Equal(File.ReadAllText(path), actual);
    }
}
