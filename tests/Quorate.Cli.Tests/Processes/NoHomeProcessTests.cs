using System.Runtime.Versioning;

namespace Quorate.Cli.Tests.Processes;

[Trait("Tier", "System")]
[UnsupportedOSPlatform("windows")]
public sealed class NoHomeProcessTests
{
    [FactNeeding(Needs.Namespaces)]
    public async Task A_user_without_a_home_directory_can_load_certificates()
    {
        using var ca = new TestCertificates();
        var own = ca.Client();
        var script = ca.Write("sh", "unset HOME; exec unshare --user --map-user=54321 \"$@\"");

        using var process = QuorateProcess.StartScript(
            script, [],
            [
                "dotnet", Path.Join(AppContext.BaseDirectory, "quorate.dll"), "get", "key", "--command-timeout", "1s",
                "--endpoints", $"unixs://{ca.Directory}/none", "--cert", own.CertFile, "--key", own.KeyFile,
            ]);
        await process.AwaitExitAsync();

        Assert.Contains($"unixs://{ca.Directory}/none", process.Output);
    }
}
