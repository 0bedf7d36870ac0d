namespace Quorate.Checks;

/// <summary>Builds the previous release ahead of time. Otherwise <see cref="Upgrade"/> does that.</summary>
internal sealed class BuildPreviousRelease : ICheck
{
    public Task<string?> FindSkipReasonAsync() => PreviousRelease.LowerLevel.FindSkipReasonAsync();

    public async Task<bool> RunAsync()
    {
        await PreviousRelease.LowerLevel.BuildAsync();
        return true;
    }
}
