namespace Quorate.Simulator.Tests;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("--sed", "1")]
    [InlineData("--seed")]
    [InlineData("--seed", "x")]
    [InlineData("--seeds", "0")]
    [InlineData("--hash")]
    [InlineData("--workload", "no-such-workload")]
    public void Usage_error_exits_with_2_and_prints_the_usage(params string[] arguments)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();

        Assert.Equal(2, Entry.Run(arguments, output, errors));
        Assert.Contains("usage:", errors.ToString());
    }

    [Fact]
    public void Faults_are_listed_one_per_line()
    {
        using var output = new StringWriter();

        Assert.Equal(0, Entry.Run(["--list-faults"], output, TextWriter.Null));
        Assert.Contains("power-failure", output.ToString().Split(Environment.NewLine));
    }

    [Fact]
    [Trait("Tier", "Simulator")]
    public void Hash_flag_prints_the_same_hash_for_every_run_of_a_seed()
    {
        Assert.Equal(LastLine(), LastLine());

        static string LastLine()
        {
            using var output = new StringWriter();
            Assert.Equal(0, Entry.Run(["--seed", "7", "--hash"], output, TextWriter.Null));
            var line = output.ToString().TrimEnd().Split(Environment.NewLine)[^1];
            Assert.Matches("^[0-9a-f]{16}$", line);
            return line;
        }
    }
}
