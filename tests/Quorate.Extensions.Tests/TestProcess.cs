using Quorate.Extensions.Tests.Discovery;
using Quorate.Extensions.Tests.Integrations;

namespace Quorate.Extensions.Tests;

/// <summary>Runs this assembly as a child process of a test.</summary>
internal sealed class TestProcess(string role, string cluster)
    : ChildProcess([Dotnet, typeof(TestProcess).Assembly.Location, role, cluster], keepsInputOpen: true)
{
    private int _linesRead;

    public static string Dotnet => Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";

    public async Task<string> ReadLineAsync()
    {
        await Wait.UntilAsync(() => Lines.Count > _linesRead, 2 * Wait.Limit);
        return Lines[_linesRead++];
    }

    public static void Main(string[] args)
    {
        if (args[0] == nameof(StarvedProcess))
        {
            StarvedProcess.Run(args[1]);
        }
        else
        {
            WebService.RunAsync(args[1]).GetAwaiter().GetResult();
        }
    }
}
