namespace Quorate.Node.Tests.Loop;

public sealed class RoundRobinTests
{
    [Fact]
    public void Busy_task_does_not_starve_the_others()
    {
        var done = new List<string>();
        var left = 2;
        var rotation = new RoundRobin(() => Do("endless")).With(() => left-- > 0 && Do("rare"), () => false);

        for (var i = 0; i < 6; i++)
        {
            Assert.True(rotation.Step());
        }

        Assert.Equal(["rare", "endless", "rare", "endless", "endless", "endless"], done);

        bool Do(string kind)
        {
            done.Add(kind);
            return true;
        }
    }
}
