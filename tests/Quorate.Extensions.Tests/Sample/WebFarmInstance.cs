using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text.Json.Nodes;

namespace Quorate.Extensions.Tests.Sample;

/// <summary>
/// Runs one process of the WebFarm sample, and collects the times and fencing tokens that its counting job logs.
/// </summary>
internal sealed class WebFarmInstance : IDisposable
{
    private static readonly string Folder = typeof(WebFarmInstance).Assembly
        .GetCustomAttributes<AssemblyMetadataAttribute>().Single(static one => one.Key == "WebFarm").Value!;

    private readonly Process _process;

    public WebFarmInstance(string name, string members, string dataDirectory)
    {
        Name = name;
        string[] arguments =
        [
            "WebFarm.dll", $"urls={Url}", $"Quorate:Name={name}", $"Quorate:ListenClientUrls={ClientUrl}",
            $"Quorate:InitialCluster={members}", $"Quorate:DataDirectory={Path.Combine(dataDirectory, name)}",
            "Job:LeaseDuration=00:00:03", "Logging:Console:FormatterName=json",
            "Logging:Console:FormatterOptions:TimestampFormat=O",
        ];
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        _process = Process.Start(new ProcessStartInfo(dotnet, arguments)
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // Give each instance its own folder. In the default one, they would share Data Protection keys without
            // Quorate.
            Environment = { ["LOCALAPPDATA"] = Path.Combine(dataDirectory, $"{name}-profile") },
        })!;
        _process.OutputDataReceived += (_, line) => Record(line.Data);
        _process.ErrorDataReceived += (_, line) => Record(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Name { get; }

    public string Url { get; } = $"http://{Ports.TakeAddress()}";

    public string ClientUrl { get; } = $"http://{Ports.TakeAddress()}";

    public ConcurrentQueue<string> Output { get; } = new();

    public ConcurrentQueue<(DateTimeOffset Time, long FencingToken)> Ticks { get; } = new();

    /// <summary>Sends SIGKILL, and waits until all output has been read.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }

    private void Record(string? line)
    {
        Output.Enqueue($"{Name}: {line}");

        // The last line of a killed process may be incomplete.
        if (line is ['{', .., '}', '}'] && JsonNode.Parse(line) is { } entry
            && (string?)entry["Category"] == "WebFarm.CountingJob" && entry["State"]?["FencingToken"] is { } token)
        {
            Ticks.Enqueue(((DateTimeOffset)entry["Timestamp"]!, (long)token));
        }
    }
}
