using System.IO.Compression;

namespace Quorate.Checks;

/// <summary>The release that <see cref="Upgrade"/> starts from. It is built from the git history, once.</summary>
internal static class PreviousRelease
{
    // The latest release with a lower feature level than this build's, so that the check also raises the level.
    private const string Commit = "03e9629b6a0482d837b8dcd15ded6159c987320a";
    private static readonly string Folder = Path.Combine(Checkout.Root, "artifacts", "releases", Commit[..8]);

    public static Build Build { get; } = new(["dotnet", Path.Combine(Folder, "quorate.dll"), "serve"]);

    public static Task<string?> FindSkipReasonAsync() => Prerequisites.CommandAsync(
        ["git", "-C", Checkout.Root, "cat-file", "-e", Commit],
        $"needs git and a clone that has commit {Commit[..8]}, or --old PATH.");

    public static async Task BuildAsync()
    {
        if (Directory.Exists(Folder))
        {
            return;
        }

        var work = Checkout.NewFolder("releases");
        var (archive, output) = (Path.Combine(work, "sources.zip"), Path.Combine(work, "output"));
        await Checkout.RunAsync("git", "archive", "-0", "-o", archive, Commit);
        await ZipFile.ExtractToDirectoryAsync(archive, work);
        await Checkout.BuildAsync(
            Path.Combine(work, "src", "Quorate.Cli"), "-o", output, "-m:1", "-p:RunAnalyzers=false",
            "-p:NuGetAudit=false", "-p:TreatWarningsAsErrors=false", $"-p:SourceRevisionId={Commit}");
        Directory.Move(output, Folder);
        Directory.Delete(work, recursive: true);
    }
}
