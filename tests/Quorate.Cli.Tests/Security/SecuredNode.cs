using System.Net;
using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Security;

/// <summary>A node with authentication enabled. Commands log in as its <c>root</c> user.</summary>
public sealed class SecuredNode : RealNode
{
    public int Port => IPEndPoint.Parse(Endpoint).Port;

    /// <summary>The flags that connect as root.</summary>
    public string[] Flags => FlagsOf("root:root-password");

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Assert.Equal(0, (await base.RunWithAsync("", "user", "add", "root:root-password")).ExitCode);
        Assert.Equal(0, (await base.RunWithAsync("", "auth", "enable")).ExitCode);
    }

    internal override Task<TestRun> RunWithAsync(string input, params string[] words) =>
        TestRun.OfAsync([.. words, .. Flags], input: Encoding.UTF8.GetBytes(input));

    /// <summary>Runs a command on a terminal, and types the given keystrokes.</summary>
    internal Task<TestRun> TypeAsync(string keys, params string[] words) =>
        TestRun.OfAsync([.. words, .. Flags], terminal: true, interactive: true, keys: new TypedKeys(keys));

    internal async Task<bool> CanLogInAsync(string user, string password) =>
        (await TestRun.OfAsync(["user", "get", user, .. FlagsOf($"{user}:{password}")])).ExitCode == 0;

    private string[] FlagsOf(string user) => ["--endpoints", Endpoint, "--user", user];
}
