using Quorate.Cli.Dev;

namespace Quorate.Cli.Tests;

/// <summary>How the executable starts itself again, in each form in which it is built.</summary>
public sealed class SelfCommandTests
{
    [Theory]
    [InlineData("/opt/quorate/quorate")]
    [InlineData("/usr/local/bin/quorate-0.1")]
    public void A_standalone_executable_relaunches_itself_by_its_path_without_extra_arguments(string file)
    {
        var self = SelfCommand.Of(file, "/tmp/.net/");

        Assert.Equal((file, 0), (self.File, self.LeadingArguments.Count));
    }

    [Fact]
    public void A_program_started_through_dotnet_relaunches_itself_as_dotnet_with_its_dll_path()
    {
        var self = SelfCommand.Of("/usr/bin/dotnet", "/build/");

        Assert.Equal("/usr/bin/dotnet", self.File);
        Assert.Equal("/build/quorate.dll", Assert.Single(self.LeadingArguments));
    }
}
