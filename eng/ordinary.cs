#:project Quorate.Checks/Quorate.Checks.csproj
#:property PublishAot=false
return await Quorate.Checks.Commands.RunAsync(["ordinary", .. args]);
