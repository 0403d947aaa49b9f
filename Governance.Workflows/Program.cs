using Governance.Workflows.Hosting;

return await GovernanceProgram.Service.RunAsync(args);
