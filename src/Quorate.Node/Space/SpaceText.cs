namespace Quorate.Node;

/// <summary>Names resources in logs and errors.</summary>
internal static class SpaceText
{
    public static string NameOf(Resource resource) => resource switch
    {
        Resource.Quota => "quota",
        Resource.Memory => "memory",
        _ => "disk space",
    };

    public static string RemedyFor(Resource resource) => resource switch
    {
        Resource.Quota => "raise --quota-backend-bytes",
        Resource.Memory => "raise the members' memory limit",
        _ => "give the members more disk space",
    };
}
