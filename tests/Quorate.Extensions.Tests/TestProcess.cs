using System.Diagnostics;
using Quorate.Extensions.Tests.Discovery;
using Quorate.Extensions.Tests.Integrations;

namespace Quorate.Extensions.Tests;

/// <summary>Runs this assembly as a child process of a test.</summary>
internal static class TestProcess
{
    public static Process Start(string role, string cluster) => Process.Start(new ProcessStartInfo(
        Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet",
        [typeof(TestProcess).Assembly.Location, role, cluster])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!;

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
