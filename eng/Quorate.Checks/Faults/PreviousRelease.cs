using System.IO.Compression;

namespace Quorate.Checks;

/// <summary>A release that <see cref="Upgrade"/> starts from. It is built from the git history, once.</summary>
internal sealed class PreviousRelease(string commit)
{
    /// <summary>The latest build with a lower feature level than this one's.</summary>
    public static PreviousRelease LowerLevel { get; } = new("03e9629b6a0482d837b8dcd15ded6159c987320a");

    /// <summary>Version 0.2.0.</summary>
    public static PreviousRelease Latest { get; } = new("ad42c2c6f7f34ebf7ed2f7347f9858f5188be9ec");

    public Build Build => new(["dotnet", Path.Combine(Folder, "quorate.dll"), "serve"]);

    private string Folder => Path.Combine(Checkout.Root, "artifacts", "releases", commit[..8]);

    public Task<string?> FindSkipReasonAsync() => Prerequisites.CommandAsync(
        ["git", "-C", Checkout.Root, "cat-file", "-e", commit],
        $"needs git and a clone that has commit {commit[..8]}, or --old PATH.");

    public async Task BuildAsync()
    {
        if (Directory.Exists(Folder))
        {
            return;
        }

        var work = Checkout.NewFolder("releases");
        var (archive, output) = (Path.Combine(work, "sources.zip"), Path.Combine(work, "output"));
        await Checkout.RunAsync("git", "archive", "-0", "-o", archive, commit);
        await ZipFile.ExtractToDirectoryAsync(archive, work);
        await Checkout.BuildAsync(
            Path.Combine(work, "src", "Quorate.Cli"), "-o", output, "-m:1", "-p:RunAnalyzers=false",
            "-p:NuGetAudit=false", "-p:TreatWarningsAsErrors=false", $"-p:SourceRevisionId={commit}");
        Directory.Move(output, Folder);
        Directory.Delete(work, recursive: true);
    }
}
