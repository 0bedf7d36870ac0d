using System.Diagnostics;
using System.Text.Json;

namespace Quorate.TestKit;

/// <summary>Runs <c>bench/Quorate.Load</c> as a process of its own and reads its result.</summary>
public sealed class LoadTool
{
    public const string Assembly = "bench/Quorate.Load/bin/Release/net10.0/Quorate.Load.dll";

    private readonly Cluster _cluster;
    private readonly string[] _command;

    private LoadTool(Cluster cluster, params string[] command) => (_cluster, _command) = (cluster, command);

    /// <summary>Builds the load generator in advance, so that the build time is not measured.</summary>
    public static async Task<LoadTool> BuildAsync(Cluster cluster)
    {
        await Checkout.BuildAsync("bench/Quorate.Load");
        return new LoadTool(cluster, "dotnet", Assembly);
    }

    /// <summary>Returns a load generator that runs a prebuilt executable or assembly.</summary>
    public static LoadTool Published(string executable, Cluster cluster) =>
        new(cluster, Path.GetExtension(executable) == ".dll" ? ["dotnet", executable] : [executable]);

    /// <summary>Returns a load generator that runs the same executable against another cluster.</summary>
    public LoadTool For(Cluster other) => new(other, _command);

    /// <summary>One run with the options given; its progress goes to our stderr.</summary>
    public Task<LoadReport> RunAsync(params string[] options) => RunAtAsync(_cluster.Urls, options);

    /// <summary>Runs against only the nodes in a comma-separated list of URLs.</summary>
    public Task<LoadReport> RunAtAsync(string urls, params string[] options) => RunAtAsync(urls, options, null);

    /// <summary>
    /// Runs the load generator, and invokes a callback after its setup (such as granting leases) and before it starts
    /// measuring.
    /// </summary>
    public async Task<LoadReport> RunAtAsync(string urls, string[] options, Func<Task>? afterSetup)
    {
        options = afterSetup is null ? options : [.. options, "--wait"];
        string[] arguments = ["--endpoints", urls, "--json", .. _cluster.Certificates?.ClientFlags ?? [], .. options];
        var start = new ProcessStartInfo(_command[0], [.. _command[1..], .. arguments])
        {
            WorkingDirectory = Checkout.Root,
            RedirectStandardInput = afterSetup is not null,
            RedirectStandardOutput = true,
        };
        var before = _cluster.ProcessorTime;
        using var process = Process.Start(start)!;
        if (afterSetup is not null && await process.StandardOutput.ReadLineAsync() is not null)
        {
            await afterSetup();
            before = _cluster.ProcessorTime;
            process.StandardInput.Close();
        }

        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"the load tool ended with {process.ExitCode}");
        }

        using var json = JsonDocument.Parse(output);
        return LoadReport.From(json.RootElement, _cluster.ProcessorTime - before);
    }
}
