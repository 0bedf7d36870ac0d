using System.Runtime.CompilerServices;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>
/// Golden screens in <c>screens/NAME.txt</c>. <c>QUORATE_REWRITE=1</c> regenerates the files; review the diff.
/// </summary>
internal static class ScreenFile
{
    /// <summary>Asserts that the screens match the golden file.</summary>
    /// <param name="name">The file name without its extension; it may include a folder.</param>
    /// <param name="pictures">The screens, each with a caption.</param>
    public static void Demand(string name, params (string Where, string Picture)[] pictures) => GoldenText.Demand(
        Path.Combine(Folder(), $"{name}.txt"),
        string.Join('\n', pictures.Select(picture => $"==== {picture.Where}\n{picture.Picture.TrimEnd('\n')}\n")));

    private static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(Path.GetDirectoryName(here))!, "screens");
}
