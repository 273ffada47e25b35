package definition

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// vocabulary lists the settings of a platform that are known not to depend on the workers'
// machine type. Each list holds keys, which are matched at any depth.
type vocabulary struct {
	// sections hold further settings.
	sections keys
	// independent settings may have any value.
	independent keys
	// properties hold Spark's or Hadoop's properties.
	properties keys
	// commands are command lines, as lists of words.
	commands keys
	// texts are the program's own arguments and names of runtimes. They are accepted unless they
	// mention hardware.
	texts keys
}

// keys is a set of canonical keys.
type keys map[string]bool

func keysOf(list string) keys {
	out := keys{}
	for _, key := range strings.Fields(list) {
		out[canonical(key)] = true
	}
	return out
}

var emrSettings = &vocabulary{
	sections: keysOf("Instances InstanceGroups Configurations Steps HadoopJarStep"),
	independent: keysOf(`Name LogUri LogEncryptionKmsKeyId ReleaseLabel Applications VisibleToAllUsers JobFlowRole ServiceRole
		AutoScalingRole Tags SecurityConfiguration ScaleDownBehavior EbsRootVolumeSize EbsRootVolumeIops EbsRootVolumeThroughput
		KerberosAttributes StepConcurrencyLevel AutoTerminationPolicy RepoUpgradeOnBoot
		InstanceRole InstanceType InstanceCount MasterInstanceType SlaveInstanceType Market EbsConfiguration
		Ec2KeyName Ec2SubnetId Ec2SubnetIds KeepJobFlowAliveWhenNoSteps TerminationProtected UnhealthyNodeReplacement
		EmrManagedMasterSecurityGroup EmrManagedSlaveSecurityGroup ServiceAccessSecurityGroup
		AdditionalMasterSecurityGroups AdditionalSlaveSecurityGroups Classification ActionOnFailure Jar MainClass`),
	properties: keysOf("Properties"),
	commands:   keysOf("Args"),
}

var databricksSettings = &vocabulary{
	sections: keysOf(`settings new_settings tasks job_clusters new_cluster aws_attributes azure_attributes gcp_attributes
		notebook_task spark_python_task spark_jar_task python_wheel_task`),
	independent: keysOf(`name run_name description tags job_id schedule trigger queue timeout_seconds max_concurrent_runs format
		email_notifications webhook_notifications notification_settings health access_control_list run_as git_source
		idempotency_token task_key job_cluster_key depends_on run_if max_retries min_retry_interval_millis retry_on_timeout libraries
		notebook_path source python_file main_class_name package_name entry_point
		cluster_name num_workers node_type_id driver_node_type_id custom_tags cluster_log_conf autotermination_minutes
		data_security_mode single_user_name enable_elastic_disk enable_local_disk_encryption
		availability first_on_demand zone_id instance_profile_arn spot_bid_price_percent google_service_account
		ebs_volume_type ebs_volume_count ebs_volume_size`),
	properties: keysOf("spark_conf"),
	texts:      keysOf("spark_version runtime_engine parameters base_parameters named_parameters"),
}

var dataprocSettings = &vocabulary{
	sections: keysOf(`placement managedCluster config gceClusterConfig workerConfig secondaryWorkerConfig diskConfig softwareConfig
		jobs pysparkJob sparkJob sparkSqlJob`),
	independent: keysOf(`id name projectId clusterName labels dagTimeout configBucket tempBucket masterConfig lifecycleConfig
		endpointConfig encryptionConfig metastoreConfig zoneUri networkUri subnetworkUri internalIpOnly serviceAccount
		serviceAccountScopes tags numInstances minNumInstances machineTypeUri preemptibility isPreemptible
		bootDiskType bootDiskSizeGb imageVersion optionalComponents stepId prerequisiteStepIds
		mainPythonFileUri mainClass mainJarFileUri jarFileUris pythonFileUris fileUris archiveUris queryFileUri loggingConfig`),
	properties: keysOf("properties"),
	texts:      keysOf("args"),
}

var (
	// independentProperty matches properties about names, logs, catalogs, storage and SQL. Dataproc
	// prefixes a property with its file, as in spark:spark.app.name.
	independentProperty = lazyregexp.New(`^(?:[\w-]+:)?(?:spark\.(?:hadoop\.)?)?(?:` +
		`(?:karasu|app|eventLog|history|ui|sql|jars|submit|serializer|master|hive|javax\.jdo|fs|delta|databricks\.delta|network)(?:\.|$)|` +
		`dfs\.replication$|maximizeResourceAllocation$|dynamicAllocation\.enabled$|yarn\.maxAppAttempts$)`)
	// independentOptions are those of spark-submit, apart from --conf. Each takes a value.
	independentOptions = []string{"--master", "--deploy-mode", "--class", "--name", "--jars", "--packages", "--repositories", "--py-files", "--files", "--archives", "--queue"}
	// hardwareWord matches text that was probably chosen for a machine type.
	hardwareWord = lazyregexp.New(`(?i)memory|heap|xmx|cores|cpu|gpu|thread|executor|photon|nvme|xlarge|Standard_[A-Z]|-(?:standard|highmem)-\d`)
	// settingName matches keys that are safe to quote, since they do not look like secrets.
	settingName = lazyregexp.New(`^[A-Za-z_.:-]{1,64}$`)
)

// firstUnknown returns the first setting of a section that may depend on the machine type.
func (known *vocabulary) firstUnknown(section value) (value, bool) {
	for _, v := range section.children {
		key := canonical(v.key)
		switch {
		case !v.exists() || known.independent[key]:
		case known.sections[key] || key == "" && v.text == "":
			if unknown, found := known.firstUnknown(v); found {
				return unknown, true
			}
		case known.properties[key] && v.text == "":
			if i := slices.IndexFunc(v.children, func(p value) bool { return !isIndependentProperty(p.key) }); i >= 0 {
				return v.children[i], true
			}
		case known.commands[key] && isIndependentCommand(v.children):
		case known.texts[key] && !mentionsHardware(v):
		default:
			return v, true
		}
	}
	return value{}, false
}

func isIndependentProperty(key string) bool {
	return independentProperty.MatchString(key) && !hardwareWord.MatchString(key)
}

// isIndependentCommand accepts only spark-submit with known options.
func isIndependentCommand(words []value) bool {
	if len(words) == 0 || words[0].text != "spark-submit" {
		return false
	}
	words = words[1:]
	for len(words) > 0 && strings.HasPrefix(words[0].text, "-") {
		option, argument, joined := strings.Cut(words[0].text, "=")
		if words = words[1:]; !joined && len(words) > 0 {
			argument, words = words[0].text, words[1:]
		}
		property, _, _ := strings.Cut(argument, "=")
		if known := slices.Contains(independentOptions, option) || option == "--conf" && isIndependentProperty(property); !known {
			return false
		}
	}
	return !slices.ContainsFunc(words, mentionsHardware)
}

func mentionsHardware(v value) bool {
	return hardwareWord.MatchString(v.key) || hardwareWord.MatchString(v.text) || slices.ContainsFunc(v.children, mentionsHardware)
}

// describe names a setting for a message.
func describe(setting value) string {
	if settingName.MatchString(setting.key) {
		return setting.key
	}
	return "the setting"
}
