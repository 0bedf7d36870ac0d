namespace Quorate.Cli.Tests.Security;

/// <summary>The shell manages users without showing or keeping their passwords.</summary>
public sealed class ShellPasswordTests(SecuredNode node) : IClassFixture<SecuredNode>, IDisposable
{
    private static readonly string[] Mistakes =
    [
        "user add eve s3cret",
        "user passwd eve s3cret",
        "user ad eve:s3cret",
        "user eve:s3cret",
        "usr add eve:s3cret",
        "quorate user add eve:s3cret",
        "login eve s3cret",
        "user add \"eve:s3cret",
        "user add \"eve:\\qs3cret\"",
        "user add eve:a s3cret",
        "user add eve:a;s3cret",
        "user add eve --new-user-pasword s3cret",
        "get k --user root:s3cret",
        "get k --password=s3cret",
    ];

    private readonly string _history = Path.GetTempFileName();

    public void Dispose() => File.Delete(_history);

    [Fact]
    public async Task Lines_with_a_password_stay_out_of_the_history()
    {
        string[] kept = ["put user:1 a:b", "gte user:1", "user grant-role ada root"];
        string[] lines =
        [
            "USER ADD ada:s3cret", "get k; user passwd ada --new-user-password s3cret", "# user add eve:s3cret",
            .. Mistakes, .. kept, "history",
        ];

        var run = await node.TypeAsync($"{string.Join('\n', lines)}\n", "shell", "--history-file", _history);

        Assert.Equal([.. kept, "history"], File.ReadAllLines(_history));
        Assert.Contains($"    1  {kept[0]}\n    2  {kept[1]}\n    3  {kept[2]}\n    4  history\n", run.Out);
        Assert.DoesNotContain("s3cret", run.Error);
        Assert.True(await node.CanLogInAsync("ada", "s3cret"));
    }

    [Fact]
    public async Task A_prompted_password_is_neither_shown_nor_kept()
    {
        var run = await node.TypeAsync(
            "user add bob\n\u0004user add bob\ns3cret \ns3cret \nhistory\n", "shell", "--history-file", _history);

        Assert.Equal("error: cancelled; nothing was changed\n", run.Error);
        Assert.Contains("Password of bob: ", run.Out);
        Assert.DoesNotContain("s3cret", run.Out);
        Assert.Equal(["user add bob", "history"], File.ReadAllLines(_history));
        Assert.True(await node.CanLogInAsync("bob", "s3cret "));
    }

    [Fact]
    public async Task The_errors_of_a_script_do_not_quote_a_password()
    {
        foreach (var line in Mistakes)
        {
            var run = await node.RunWithAsync($"\\timing on\n{line}\n", "shell", "--verbose");

            Assert.StartsWith("error: line 2: ", run.Error);
            Assert.DoesNotContain("s3cret", run.Out + run.Error);
        }
    }

    [Fact]
    public async Task Command_in_a_script_reads_its_password_from_the_next_line()
    {
        var run = await node.RunWithAsync(
            "user add cy --interactive=false\n# s3cret;\nuser add cy --interactive=false\nagain\nuser get cy\n",
            "shell");

        Assert.Equal("User cy created\nUser: cy\nRoles:\n", run.Out);
        Assert.True(await node.CanLogInAsync("cy", "# s3cret;"));
    }

    [Theory]
    [InlineData("a script cannot ask for a password", "user add eve")]
    [InlineData("--read-only", "user add eve --interactive=false", "--read-only")]
    public async Task A_script_stops_when_a_command_fails_before_reading_its_password_line(
        string message, string line, params string[] flags)
    {
        var run = await node.RunWithAsync($"{line}\ns3cret\nuser list\n", ["shell", .. flags]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains(message, run.Error);
        Assert.DoesNotContain("s3cret", run.Error);
    }

    [Fact]
    public async Task Granting_a_permission_on_a_binary_key_preserves_the_bytes_of_the_key()
    {
        var run = await node.RunWithAsync(
            "role add bytes; role grant-permission bytes read \"a\\xfe\" --prefix; role get bytes -w fields", "shell");

        Assert.EndsWith("\"Key\" : \"a\\xfe\"\n\"RangeEnd\" : \"a\\xff\"\n", run.Out);
    }
}
