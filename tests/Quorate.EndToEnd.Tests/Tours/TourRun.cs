using System.Runtime.Versioning;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// Runs the commands of a docs/tours page in their own Linux namespaces, isolated from the host's network. There, all
/// ports are free and the commands can add and remove IP addresses. The content of /etc/hosts comes from the page.
/// The script is the first process of its PID namespace, so every other process ends with it.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class TourRun : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    private readonly TempFolder _folder = new();

    /// <summary>The line numbers of the commands started so far, and finally <see cref="TourScript.Done"/>.</summary>
    public IReadOnlyList<string> Reached { get; private set; } = [];

    /// <summary>Everything that was printed.</summary>
    public string Output { get; private set; } = "";

    /// <summary>Runs a page's commands, and stops at the first one whose result differs from the page.</summary>
    /// <param name="page">The parsed page of docs/tours.</param>
    /// <param name="hasTerminals">True to run interactive programs in pseudo-terminals; false to use pipes.</param>
    public async Task<int> RunAsync(TourPage page, bool hasTerminals = true)
    {
        var work = Directory.CreateDirectory(PathOf("work")).FullName;
        var windows = Directory.CreateDirectory(PathOf("windows")).FullName;
        var temporary = Directory.CreateDirectory(PathOf("temporary")).FullName;
        var program = string.Join(' ', Build.UnderTest.CommandLine().Select(TourScript.Quoted));
        WriteProgram("bin/quorate", $"exec {program} \"$@\"");
        await File.WriteAllTextAsync(PathOf("script"), TourScript.Of(page));
        await File.WriteAllLinesAsync(PathOf("hosts"), ["127.0.0.1 localhost", "::1 localhost", .. page.Hosts]);
        WriteProgram("enter", $"""
            ip link set lo up
            mount --bind '{PathOf("hosts")}' /etc/hosts
            export PATH='{PathOf("bin")}':"$PATH" QUORATE=quorate BALSA_ROOM='{PathOf("balsa")}'
            export HOME='{work}' TMPDIR='{temporary}' {TourWindows.Room}='{windows}'
            export {TourWindows.AreTerminals}={(hasTerminals ? "yes" : "no")}
            # The pages assume that the leader changes only when they say so, even if a process or the disk stalls.
            export QUORATE_ELECTION_TIMEOUT=3000 QUORATE_ELECTION_TIMEOUT_MAX=4000
            cd '{work}'
            ln -s '{Path.Combine(Checkout.Root, "samples")}' samples
            exec bash '{PathOf("script")}' 3>'{PathOf("reached")}' >'{PathOf("output")}' 2>&1
            """);
        using var process = new ChildProcess(
            ["unshare", .. Needs.UnshareFlags!, "--pid", "--mount-proc", "--kill-child", "--fork", PathOf("enter")]);
        var code = await process.AwaitExitAsync(Limit);
        Reached = await File.ReadAllLinesAsync(PathOf("reached"));
        Output = await File.ReadAllTextAsync(PathOf("output"));
        string[] logs = [Output, .. Directory.GetFiles(windows).Where(IsTranscript).Select(File.ReadAllText)];
        if (logs.Any(Crashes.AppearIn))
        {
            throw Crashes.Record("A process of the tour crashed.", [.. logs.SelectMany(log => log.Split('\n'))]);
        }

        return code;

        static bool IsTranscript(string file) => Path.GetExtension(file) != ".keys";
    }

    public void Dispose() => _folder.Dispose();

    private string PathOf(string name) => Path.Combine(_folder, name);

    private void WriteProgram(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), $"#!/bin/sh\nset -eu\n{text}\n");
        File.SetUnixFileMode(PathOf(name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
